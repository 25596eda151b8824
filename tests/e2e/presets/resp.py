# SPDX-License-Identifier: Apache-2.0
"""A Redis connection for the drivers."""
import socket


class Redis:
    def __init__(self, host, port=6379):
        with socket.create_connection((host, port), timeout=1) as connection:
            self.stream = connection.makefile("rwb")
        try:
            self.ask("AUTH test-password" if port == 6379 else "AUTH test-sentinel")
        except OSError as error:
            if "without any password" not in str(error):
                raise

    def read(self):
        line = self.stream.readline().decode().rstrip()
        if line[:1] in ("", "-"):
            raise OSError(line or "connection closed")
        if line[0] == "*":
            return [self.read() for _ in range(int(line[1:]))]
        return self.stream.read(int(line[1:]) + 2).decode().rstrip() if line[0] == "$" else line[1:]

    def ask(self, line):
        self.stream.write(f"{line}\r\n".encode())
        self.stream.flush()
        return self.read()
