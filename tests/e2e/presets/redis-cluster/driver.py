# SPDX-License-Identifier: Apache-2.0
"""Writes to the shards in turn, and follows MOVED. It stays with a shard that fails, so that the gap is that shard's."""
import re

from resp import Redis

TAGS = "bca"  # With three shards, each of these hash tags belongs to another one.


class Driver:
    def __init__(self, cluster):
        self.cluster, self.servers, self.written, self.connections = cluster, {}, 0, 0

    def connect(self):
        self.connections += 1
        addresses = list(self.cluster.pods.values())
        return Redis(addresses[self.connections % len(addresses)])

    def ask(self, tag, verb, argument=""):
        line = f"{verb} {{{tag}}}{self.cluster.run} {argument}"
        server = self.servers.pop(tag, None) or self.connect()
        try:
            answer = server.ask(line)
        except OSError as error:
            if not str(error).startswith("-MOVED"):
                raise
            # The chart announces the pods' DNS names, which only pods can resolve.
            host = str(error).split()[2].rpartition(":")[0]
            server = Redis(self.cluster.pods.get(host.partition(".")[0], host))
            answer = server.ask(line)
        self.servers[tag] = server
        return answer

    def write(self, key):
        self.ask(TAGS[self.written % len(TAGS)], "SADD", key)
        self.written += 1

    def keys(self):
        return [int(key) for tag in TAGS for key in self.ask(tag, "SMEMBERS")]

    def is_leader(self, address):
        return bool(re.search(r"myself,master.*connected \d", Redis(address).ask("CLUSTER NODES")))
