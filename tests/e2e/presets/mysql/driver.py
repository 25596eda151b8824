# SPDX-License-Identifier: Apache-2.0
"""Inserts rows, and tries the next member after an error. A row counts as kept only if every member has it."""
import ssl
import threading

import pymysql

READ_ONLY = 1290


class Driver:
    errors, interval_seconds = (pymysql.Error,), 0.1

    def __init__(self, cluster):
        self.cluster, self.password = cluster, cluster.secret("mysql", "password")
        self.table, self.has_table, self.member, self.connections = f"test.{cluster.run}", False, 0, {}
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # each server signs its own certificate
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE

    def ask(self, address, statement):
        name = threading.get_ident(), address
        if name not in self.connections:
            self.connections[name] = pymysql.connect(host=address, user="root", password=self.password, ssl=self.tls,
                                                     autocommit=True, connect_timeout=0.5, read_timeout=10)
        try:
            with self.connections[name].cursor() as cursor:
                cursor.execute(statement)
                return [row[0] for row in cursor.fetchall()]
        except pymysql.Error as error:
            if error.args[0] != READ_ONLY:
                del self.connections[name]
            raise

    def address(self):
        return list(self.cluster.pods.values())[self.member % len(self.cluster.pods)]

    def write(self, key):
        try:
            if not self.has_table:
                self.ask(self.address(), "CREATE DATABASE IF NOT EXISTS test")
                self.ask(self.address(), f"CREATE TABLE IF NOT EXISTS {self.table} (id INT PRIMARY KEY)")
                self.has_table = True
            self.ask(self.address(), f"INSERT INTO {self.table} VALUES ({key})")
        except pymysql.Error:
            self.member += 1
            raise

    def keys_of(self, address):
        self.ask(address, "SET group_replication_consistency = 'BEFORE'")  # the read waits for earlier writes
        return set(self.ask(address, f"SELECT id FROM {self.table}"))

    def keys(self):
        return set.intersection(*map(self.keys_of, self.cluster.pods.values()))

    def is_leader(self, address):
        return self.ask(address, "SELECT @@super_read_only") == [0]
