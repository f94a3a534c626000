#!/usr/bin/env python3
"""Prunes and imports counters at stale peers of the new version, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/counters.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: after every step, the members of both versions read the exact value.
"""
import json
import os
import subprocess
import sys
import tempfile
import urllib.request
from typing import Any

from peers import Peer, start_hub, stop_all, until


def pigeon(binaries: str, *arguments: str) -> str:
    """Runs a command that must succeed, and returns its warnings."""
    result = subprocess.run(["dotnet", f"{binaries}/pigeon.dll", *arguments], capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"pigeon {' '.join(arguments)}: {result.stdout}{result.stderr}"
    return result.stderr


class Member:
    """A peer that runs inside a with statement, and keeps its state directory."""

    def __init__(self, name: str, binaries: str, hub: str, root: str) -> None:
        self.name, self.binaries = name, binaries
        self.command = ["dotnet", f"{binaries}/pigeon.dll", "join", hub, "--network", "shop", "--no-fallback", "--link", "direct", "--http", "0",
                        "--state", f"{root}/{name}", "--network-key-file", f"{root}/shop.key", "--json"]

    def __enter__(self) -> None:
        self.process = Peer(self.name, self.command).process
        ready = next(event for line in self.process.stdout or [] if (event := json.loads(line))["event"] == "ready")
        self.id, self.url = ready["peer"], ready["http"].rstrip("/")

    def __exit__(self, *_: Any) -> None:
        self.process.terminate()
        self.process.communicate()

    def call(self, method: str, path: str) -> Any:
        request = urllib.request.Request(f"{self.url}/api/{path}", method=method, headers={"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)

    def store(self, *arguments: str) -> str:
        return pigeon(self.binaries, "store", *arguments, "--node", self.url)


def expect(value: int, what: str, *members: Member) -> None:
    """Checks the value once each member has confirmed the writes of all others."""
    for member in members:
        until(lambda: member.call("GET", "store")["catchUp"] == "compared", f"{what}: {member.name} does not compare")
        member.call("DELETE", f"counters/unused?copies={len(members) - 1}&timeout=60")

    def read() -> dict[str, int]:
        return {member.name: member.call("GET", "counters/sales")["value"] for member in members}

    until(lambda: set(read().values()) == {value}, lambda: f"{what}: {read()}, expected {value}")
    print(f"ok   {what}", flush=True)


def play(old: str, new: str, root: str) -> None:
    hub, key, backup, old_backup = start_hub(old), f"{root}/shop.key", f"{root}/new.jsonl", f"{root}/old.jsonl"
    with open(os.open(key, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
        subprocess.run(["dotnet", f"{old}/pigeon.dll", "key", "new"], stdout=file, check=True)
    office, till = (Member(name, old, hub, root) for name in ("office", "till"))
    laptop, tablet, heir = (Member(name, new, hub, root) for name in ("laptop", "tablet", "heir"))
    with office, till:
        with laptop, tablet:
            till.call("POST", "counters/sales?amount=10")
            expect(10, "all have the first additions", office, till, laptop, tablet)
            laptop.store("export", backup)
        till.call("POST", "counters/sales?amount=90")
        expect(100, "only the old members have the later ones", office, till)
        office.store("export", old_backup)

    for member in (laptop, tablet):
        with member:
            member.store("prune", "--owner", till.id)
    with heir:
        assert not heir.store("import", backup) + heir.store("import", backup), "the import warns"
    with office, laptop, tablet, heir:
        expect(100, "two lone peers have pruned, and a third has imported twice", office, laptop, tablet, heir)

    pigeon(new, "key", "rotate", key, "--after", "0")
    with laptop, tablet:
        expect(100, "the key is rotated", laptop, tablet)
        laptop.store("prune", "--owner", till.id)
    with heir, office:
        expect(100, "a second group has not seen the prune", heir, office)
        heir.store("prune", "--owner", till.id)
    pigeon(new, "key", "rotate", "--drop-old", key)
    with office, laptop, heir:
        expect(100, "both groups have re-encrypted the retired share", office, laptop, heir)
        office.call("DELETE", "counters/sales")
        expect(0, "the old member clears the counter", office, laptop, heir)

    for member in (laptop, heir):
        with member:
            assert not member.store("import", old_backup), "the import warns"
    with office, laptop, heir:
        expect(100, "two lone peers have imported an old file", office, laptop, heir)
        office.store("import", backup)
        expect(10, "the old version imports a new file", office, laptop, heir)
        pigeon(new, "store", "import", old_backup, "--node", office.url)
        pigeon(new, "store", "export", f"{root}/mixed.jsonl", "--node", office.url)
        expect(100, "the new tool imports at an old member", office, laptop, heir)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        play(sys.argv[1], sys.argv[2], directory)
    finally:
        stop_all()
