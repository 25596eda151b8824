# SPDX-License-Identifier: Apache-2.0
"""A small client for the API server of the current kubeconfig."""
import base64
import http.client
import json
import ssl
import subprocess
import tempfile
import threading


class NotJudged(Exception):
    """The test could not play a situation to its end."""


class Api:
    def __init__(self):
        config = json.loads(subprocess.check_output("kubectl config view --raw --minify --flatten -o json".split()))
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        self.host = cluster["server"].removeprefix("https://")
        self.tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
        with tempfile.NamedTemporaryFile() as pem:
            pem.write(base64.b64decode(user["client-certificate-data"]) + base64.b64decode(user["client-key-data"]))
            pem.flush()
            self.tls.load_cert_chain(pem.name)
        self.per_thread = threading.local()
        self.watch_failure = None

    def send(self, method, path, body):
        if not hasattr(self.per_thread, "connection"):
            self.per_thread.connection = http.client.HTTPSConnection(self.host, context=self.tls, timeout=70)
        connection = self.per_thread.connection
        # A patch of a pod's status must keep the other conditions.
        patch_type = "strategic-merge-patch" if path.endswith("/status") else "merge-patch"
        content_type = f"application/{patch_type}+json" if method == "PATCH" else "application/json"
        try:
            connection.request(method, path, body and json.dumps(body), {"Content-Type": content_type})
            response = connection.getresponse()
            return response.status, json.load(response)
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            return 503, {"message": repr(error)}

    def call(self, method, path, body=None, allow=()):
        """Returns the response's body. `allow` lists the HTTP errors that are no failure."""
        for _ in range(5):
            status, response = self.send(method, path, body)
            if status < 300 or status in allow:
                return response
            if status < 500 and status != 429:
                break
        raise NotJudged(f"{method} {path}: {response.get('message')}")

    def watch(self, path, handle):
        """Calls handle(object, is_gone) from a thread, for every change from now on."""
        version = self.call("GET", path)["metadata"]["resourceVersion"]
        threading.Thread(target=self.follow, args=(path, version, handle), daemon=True).start()

    def follow(self, path, version, handle):
        try:
            while True:
                connection = http.client.HTTPSConnection(self.host, context=self.tls)
                connection.request("GET", f"{path}?watch=1&allowWatchBookmarks=1&resourceVersion={version}")
                for event in map(json.loads, connection.getresponse()):
                    if event["type"] == "ERROR":
                        raise NotJudged(event["object"]["message"])
                    version = event["object"]["metadata"]["resourceVersion"]
                    if event["type"] != "BOOKMARK":
                        handle(event["object"], event["type"] == "DELETED")
                connection.close()
        except Exception as error:
            # A new list would not show the container stops in the gap, so every later verdict would be unfounded.
            self.watch_failure = f"the watch of {path} failed: {error!r}"
            raise
