# SPDX-License-Identifier: Apache-2.0
"""Writes each secret on a new connection to the Service of the active pod."""
import json
from contextlib import closing
from http.client import HTTPConnection, HTTPException


class Driver:
    errors, interval_seconds = (HTTPException,), 0.1

    def __init__(self, cluster):
        self.service, self.folder = cluster.services["vault-active"], f"kv/{cluster.run}"
        self.token = cluster.secret("root", "token")

    def ask(self, address, method, path, body=None, timeout=1):
        with closing(HTTPConnection(address, 8200, timeout=timeout)) as connection:
            connection.request(method, f"/v1/{path}", body, {"X-Vault-Token": self.token})
            response = connection.getresponse()
            text = response.read()
        if response.status >= 300:
            raise HTTPException(response.status, text)
        return text and json.loads(text)

    def write(self, key):
        self.ask(self.service, "PUT", f"{self.folder}/{key}", '{"a": 1}')

    def keys(self):
        return map(int, self.ask(self.service, "LIST", self.folder, timeout=30)["data"]["keys"])

    def is_leader(self, address):
        return not self.ask(address, "GET", "sys/health?standbyok=true&sealedcode=200&haunhealthycode=200")["standby"]
