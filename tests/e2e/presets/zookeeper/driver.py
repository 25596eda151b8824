# SPDX-License-Identifier: Apache-2.0
"""Creates a znode for each key through the Service, and keeps its session until an error.

driver.py ADDRESS   opens a session with one member, which ZooKeeper logs as a write
"""
import re
import socket
import struct
import sys

CREATE, GET_CHILDREN, SYNC, AUTH = 1, 8, 9, 100
PORT, SESSION_MS, ALL_PERMISSIONS = 2181, 30000, 31


def encode(*fields):
    return b"".join(struct.pack(">i", f) if isinstance(f, int) else encode(len(f)) + f.encode() for f in fields)


class Session:
    def __init__(self, address):
        self.socket = socket.create_connection((address, PORT), 5)
        self.stream = self.socket.makefile("rb")
        self.exchange(struct.pack(">iqiqi16x", 0, 0, SESSION_MS, 0, 16))
        self.ask(AUTH, encode(0, "digest", "client:test-password"))

    def read(self, size):
        if len(data := self.stream.read(size)) < size:
            raise ConnectionResetError("the member closed the connection")
        return data

    def exchange(self, request):
        self.socket.sendall(encode(len(request)) + request)
        return self.read(int.from_bytes(self.read(4), "big"))

    def ask(self, operation, body):
        response = self.exchange(encode(1, operation) + body)
        if error := struct.unpack_from(">iqi", response)[2]:
            raise OSError(f"ZooKeeper error {error}")
        return response[16:]


class Driver:
    interval_seconds = 0.1

    def __init__(self, cluster):
        self.service, self.run, self.session, self.epochs = cluster.services[cluster.name], cluster.run, None, set()

    def write(self, key):
        session, self.session = self.session or Session(self.service), None
        session.ask(CREATE, encode(f"/{self.run}-{key}", "", 1, ALL_PERMISSIONS, "world", "anyone", 0))
        self.session = session

    def keys(self):
        session = Session(self.service)
        session.ask(SYNC, encode("/"))
        return map(int, re.findall(rf"{self.run}-(\d+)".encode(), session.ask(GET_CHILDREN, encode("/") + b"\0")))

    def is_leader(self, address):
        with socket.create_connection((address, PORT), 2) as member:
            member.sendall(b"srvr")
            status = member.makefile().read()
        if leads := "Mode: leader" in status:
            self.epochs.add(int(re.search(r"Zxid: (\w+)", status)[1], 16) >> 32)
        return leads

    @property
    def report(self):
        """Each election starts an epoch, also one that the same member wins."""
        return {"elections": max(self.epochs) - min(self.epochs)}


if __name__ == "__main__":
    Session(sys.argv[1])
