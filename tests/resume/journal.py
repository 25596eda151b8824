# SPDX-License-Identifier: Apache-2.0
"""What a journal says about the operation under test."""
import sqlite3
from contextlib import closing
from pathlib import Path

from cluster import require

# These writes carry no step key. Recovery calls them applied when it finds their effect, whoever caused it.
KEYLESS = ("delete", "evict", "restore-managers", "apply", "apply-new")


class Journal:
    """Shows only the entries that are appended after it was opened."""

    def __init__(self, path: Path) -> None:
        self.path, self.start = path, 0
        if path.exists():
            self.start = self.rows("SELECT max(seq) FROM entry")[0][0]

    def rows(self, query: str) -> list[sqlite3.Row]:
        with closing(sqlite3.connect(f"file:{self.path}?mode=ro", uri=True, timeout=60)) as database:
            database.row_factory = sqlite3.Row
            return database.execute(query, {"start": self.start}).fetchall()

    def operations(self) -> list[sqlite3.Row]:
        return self.rows("SELECT id, kind, outcome FROM operation WHERE id > :start ORDER BY id")

    def steps(self) -> list[sqlite3.Row]:
        return self.rows("""
            SELECT i.action, i.object, i.name, i.audit_id, i.reason, i.version = o.version AS is_same,
                   o.kind AS outcome, o.http, o.reason AS explanation
            FROM entry i
            LEFT JOIN entry o ON o.step = i.seq AND o.kind IN ('applied', 'rejected', 'overtaken', 'not_sent', 'absent')
            WHERE i.kind = 'intent' AND i.seq > :start ORDER BY i.seq""")

    def outcome(self, kind: str) -> str | None:
        """Of the first operation of this kind. None if it is open or has not begun."""
        return next((operation["outcome"] for operation in self.operations() if operation["kind"] == kind), None)

    def check_closed(self) -> None:
        for operation in self.operations():
            require(operation["outcome"], f"the journal's {operation['kind']} is still open")
        for step in self.steps():
            require(step["outcome"], f"{step['action']} {step['object']} {step['name']} is still in doubt")

    def check_steps(self, accepted: set[str]) -> None:
        for step in self.steps():
            was_accepted = step["audit_id"].rpartition("-")[0] in accepted
            # The object may no longer show whether the write arrived. The journal then has to say so.
            is_unknown = (step["explanation"] or "").startswith(("unconfirmed", "not found"))
            is_inferred = step["action"] in KEYLESS and step["outcome"] == "applied" and not step["http"]
            require(not step["outcome"] or is_unknown or is_inferred or was_accepted == (step["outcome"] == "applied"),
                    f"{step['action']} {step['object']} {step['name']} is {step['outcome']} ({step['explanation']}), "
                    "but the audit log disagrees")
