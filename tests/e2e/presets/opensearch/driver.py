# SPDX-License-Identifier: Apache-2.0
"""Writes documents through the Service. It also watches the cluster's health, and whether searches reach every shard."""
import base64
import json
import ssl
import threading
import time
from http.client import HTTPConnection, HTTPException, HTTPSConnection

PORT, TIMEOUT_SECONDS = 9200, 10


class Driver:
    errors, interval_seconds = (HTTPException,), 0.5

    def __init__(self, cluster):
        self.service, self.run, self.last_key, self.connections = cluster.services[cluster.name], cluster.run, 0, {}
        login = base64.b64encode(f"admin:{cluster.secret('admin', 'password')}".encode()).decode()
        self.headers = {"Content-Type": "application/json", "Authorization": f"Basic {login}"}
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.report = dict.fromkeys(("healthChecks", "redChecks", "searches", "partialSearches", "failedSearches"), 0)

    def connect(self, address):
        try:
            connection = HTTPSConnection(address, PORT, timeout=2, context=self.tls)
            connection.connect()
        except ssl.SSLError:
            connection = HTTPConnection(address, PORT, timeout=2)
            connection.connect()
        connection.sock.settimeout(TIMEOUT_SECONDS)
        return connection

    def ask(self, address, path, body=None):
        """Each thread keeps its connection until an error, as OpenSearch's clients do."""
        slot = threading.get_ident(), address
        connection = self.connections.pop(slot, None) or self.connect(address)
        connection.request("POST" if body else "GET", path, body and json.dumps(body), self.headers)
        response = connection.getresponse()
        text = response.read()
        if response.status not in (200, 201):
            raise HTTPException(response.status, text[:200])
        self.connections[slot] = connection
        return json.loads(text)

    def write(self, key):
        self.last_key = key
        self.ask(self.service, f"/test/_doc/{self.run}-{key}?timeout=5s", {"key": key})

    def keys(self):
        ids = [f"{self.run}-{key}" for key in range(self.last_key + 1)]
        documents = self.ask(self.service, "/test/_mget", {"ids": ids})["docs"]
        return [document["_source"]["key"] for document in documents if document.get("found")]

    def is_leader(self, address):
        state = self.ask(address, "/_cluster/state/cluster_manager_node,nodes?local=true")
        manager = state["nodes"].get(state["cluster_manager_node"], {})
        return manager.get("name") == self.ask(address, "/")["name"]

    def observe(self):
        time.sleep(0.5)  # A search of every shard is costly.
        self.report["searches"] += 1
        try:
            shards = self.ask(self.service, "/test/_search?size=0")["_shards"]
            if shards["successful"] < shards["total"]:
                self.report["partialSearches"] += 1
                print(time.strftime("%T"), "partial search:", shards, flush=True)
        except (OSError, HTTPException):
            self.report["failedSearches"] += 1
        try:
            health = self.ask(self.service, "/_cluster/health?cluster_manager_timeout=1s")
        except (OSError, HTTPException):
            return
        self.report["healthChecks"] += 1
        self.report["redChecks"] += health["status"] == "red"
