# SPDX-License-Identifier: Apache-2.0
"""Serves the current folder on 127.0.0.2:9200 to any client that logs in, and appends each login to the file `logins`.

Usage: guarded_api.py [CERTIFICATE-WITH-KEY]
"""
import http.server
import ssl
import sys


class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self) -> None:
        if "Authorization" not in self.headers:
            self.send_error(401)
            return
        with open("logins", "a") as logins:
            print(self.headers["Authorization"], file=logins)
        super().do_GET()


server = http.server.HTTPServer(("127.0.0.2", 9200), Handler)
if sys.argv[1:]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[1])
    server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
