# SPDX-License-Identifier: Apache-2.0
"""Keeps its connection to the primary, and asks the next Sentinel after an error."""
import itertools

from resp import Redis


class Driver:
    def __init__(self, cluster):
        self.sentinels = itertools.cycle(address for name, address in cluster.services.items() if "announce" in name)
        self.run, self.primary = cluster.run, None

    def connect(self):
        return Redis(Redis(next(self.sentinels), 26379).ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")[0])

    def write(self, key):
        primary, self.primary = self.primary or self.connect(), None
        primary.ask(f"SADD {self.run} {key}")
        self.primary = primary

    def keys(self):
        return map(int, self.connect().ask(f"SMEMBERS {self.run}"))

    def is_leader(self, address):
        return Redis(address).ask("ROLE")[0] == "master"
