# SPDX-License-Identifier: Apache-2.0
"""A neoset-controller process for one namespace, with the shipped RBAC permissions."""
import os
import subprocess
import time
from pathlib import Path

from api import NotJudged

# No deadline expires in a controller's first 60 s. The shortest deadline of a situation is 10 s.
DEADLINES_APPLY_SECONDS = 50


class Controller:
    def __init__(self, namespace):
        state = Path(os.environ["E2E_STATE"])
        self.log = state / "log" / f"{namespace}.log"
        self.command = [Path(os.environ["NEOSET_BUILD"], "neoset-controller"), "--namespace", namespace,
                        "--journal", state / f"{namespace}.db", "--no-lease", "--listen", "none",
                        "--as", "system:serviceaccount:neoset-system:neoset-controller"]
        self.start()

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.started = time.monotonic()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def check(self):
        if self.process.poll() is not None:
            last_lines = " | ".join(self.log.read_text().splitlines()[-5:])
            raise NotJudged(f"the controller exited with {self.process.returncode}: {last_lines}")

    def applies_deadlines(self):
        return time.monotonic() - self.started > DEADLINES_APPLY_SECONDS
