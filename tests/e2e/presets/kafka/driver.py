# SPDX-License-Identifier: Apache-2.0
"""Produces each key with acks=all to one of six partitions. A library would need the cluster's DNS, which this client lacks.

driver.py create ADDRESS       creates the topic, with three replicas and min.insync.replicas=2
driver.py in-sync ADDRESS...   succeeds if each of these brokers sees every replica in sync
"""
import io
import re
import socket
import struct
import sys
import time
from collections.abc import Iterator
from typing import Any

# Each request's key and version.
PRODUCE, FETCH, METADATA, HANDSHAKE, CREATE, LOGIN, QUORUM = (0, 3), (1, 4), (3, 4), (17, 1), (19, 2), (36, 0), (55, 0)
TOPIC, PARTITIONS, CLIENT_PORT, CONTROLLER_PORT, RETRY_SECONDS = "test", 6, 9092, 9093, 10
NULL = ALL_REPLICAS = b"\xff\xff"


def encode(*fields: int | str | bytes) -> bytes:
    return b"".join(struct.pack(">i", f) if isinstance(f, int) else
                    struct.pack(">h", len(f)) + f.encode() if isinstance(f, str) else f for f in fields)


def sized(data: bytes) -> bytes:
    return encode(len(data), data)


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def batch(value: bytes) -> bytes:
    """One record without a key. It must be under 64 bytes, so that each length is a varint of one byte."""
    record, now = bytes([0, 0, 0, 1, 2 * len(value), *value, 0]), int(time.time() * 1000)
    body = struct.pack(">hiqqqhiiB", 0, 0, now, now, -1, -1, -1, 1, 2 * len(record)) + record
    return bytes(8) + sized(struct.pack(">ibI", -1, 2, crc32c(body)) + body)


class Response(io.BytesIO):
    def number(self, size: int = 4) -> int:
        return int.from_bytes(self.read(size), "big", signed=True)

    def numbers(self) -> list[int]:
        return [self.number() for _ in range(self.number())]

    def skip(self, *fields: int | type[str]) -> "Response":
        """Each field is a size in bytes, or str."""
        for field in fields:
            self.read(field if isinstance(field, int) else max(0, self.number(2)))
        return self

    def check(self) -> "Response":
        if error := self.number(2):
            raise OSError(f"Kafka error {error}")
        return self


class Connection:
    def __init__(self, address: str, port: int = CLIENT_PORT) -> None:
        self.socket = socket.create_connection((address, port), 2)
        self.stream = self.socket.makefile("rb")
        self.ask(HANDSHAKE, "PLAIN").check()
        self.ask(LOGIN, sized(b"\0user1\0test-password")).check()
        self.socket.settimeout(5)

    def ask(self, request: tuple[int, int], *fields: int | str | bytes) -> Response:
        self.socket.sendall(sized(encode(struct.pack(">hh", *request), 0, "test", *fields)))
        size = int.from_bytes(self.stream.read(4), "big")
        if not size or len(data := self.stream.read(size)) < size:
            raise ConnectionResetError("the member closed the connection")
        return Response(data[4:])

    def partitions(self) -> dict[int, tuple[int, list[int]]]:
        """The leader and the in-sync replicas of each."""
        response, found = self.ask(METADATA, 1, TOPIC, b"\0").skip(4), {}
        for _ in range(response.number()):
            response.skip(4, str, 4, str)  # a broker
        for _ in range(response.skip(str, 4, 4).check().skip(str, 1).number()):
            partition, leader, _ = response.skip(2).number(), response.number(), response.numbers()
            found[partition] = leader, response.numbers()
        return found


class Driver:
    interval_seconds = 0.1

    def __init__(self, cluster: Any) -> None:
        self.cluster, self.attempts = cluster, 0
        self.leaders: dict[int, Connection] = {}
        self.controllers: dict[str, Connection] = {}
        self.acknowledged = [time.monotonic()] * PARTITIONS

    def connect(self, node: int) -> Connection:
        if not (address := self.cluster.pods.get(f"{self.cluster.name}-{node}")):
            raise OSError(f"there is no node {node}")
        return Connection(address)

    def find_leader(self, partition: int) -> Connection:
        """Keeps asking the same broker until an attempt fails."""
        try:
            return self.connect(self.connect(self.attempts % 3).partitions()[partition][0])
        except OSError:
            self.attempts += 1
            raise

    def write(self, key: int) -> None:
        """Retries as a producer does. It fails once the partition has acknowledged nothing for RETRY_SECONDS."""
        partition, records = key % PARTITIONS, sized(batch(f"{self.cluster.run}-{key};".encode()))
        while True:
            try:
                leader = self.leaders.pop(partition, None) or self.find_leader(partition)
                leader.ask(PRODUCE, NULL, ALL_REPLICAS, 4000, 1, TOPIC, 1, partition, records).skip(4, str, 4, 4).check()
                self.leaders[partition], self.acknowledged[partition] = leader, time.monotonic()
                return
            except OSError:
                if time.monotonic() > self.acknowledged[partition] + RETRY_SECONDS:
                    raise
                time.sleep(0.1)

    def keys(self) -> Iterator[int]:
        for partition in range(PARTITIONS):
            # One request reads the whole partition, from offset 0.
            leader = self.find_leader(partition)
            response = leader.ask(FETCH, -1, 0, 0, 1 << 25, b"\0", 1, TOPIC, 1, partition, bytes(8), 1 << 25)
            records = response.skip(4, 4, str, 4, 4).check().read()
            yield from map(int, re.findall(rf"{self.cluster.run}-(\d+);".encode(), records))

    def is_leader(self, address: str) -> bool:
        """Only the active controller describes the quorum without an error."""
        controller = self.controllers.pop(address, None) or Connection(address, CONTROLLER_PORT)
        partition = b"\x02\x13__cluster_metadata\x02" + bytes(4)  # in compact arrays, which store their length plus 1
        response = controller.ask(QUORUM, b"\0", partition, bytes(3))
        self.controllers[address] = controller
        return response.skip(1).check().skip(len(partition)).number(2) == 0


if __name__ == "__main__":
    brokers = [Connection(address) for address in sys.argv[2:]]
    if sys.argv[1] == "create":
        brokers[0].ask(CREATE, 1, TOPIC, PARTITIONS, b"\0\3", 0, 1, "min.insync.replicas", "2", 4000, b"\0")
    sys.exit(any(len(in_sync) < 3 for broker in brokers for _, in_sync in broker.partitions().values()))
