#!/usr/bin/env python3
"""Upgrades a network one member at a time while all members write, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/upgrade.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: after every step, each member reads exactly the acknowledged writes.
"""
import os
import sys
import tempfile
import threading
from typing import Any

from peers import Peer, build, expect_quiet, processes, start_hub, stop_all, until

ROUNDS_PER_STEP = 4


class Member:
    """A peer with an application that writes without pause. It writes only its own names, so the expected values are exact."""

    def __init__(self, name: str, command: list[str]) -> None:
        self.name, self.arguments = name, command[-2:]
        self.peer, self.lock = Peer(name, command), threading.Lock()
        self.id: str = self.peer("id")["id"]
        self.reader = self
        self.rounds = self.added = 0
        self.record: int | None = None
        self.shared: dict[str, str] = {}
        self.private: dict[str, str] = {}
        self.is_granted = False
        self.peer("connect")

    def write(self) -> None:
        with self.lock:
            self.rounds += 1
            number, text = self.rounds, str(self.rounds)
            if "refused" not in self.peer("record", self.name, number):
                self.record = number
            # Each name is created, edited, deleted and created again, so all of these straddle restarts and upgrades.
            self.change("put", f"{self.name}-{number % 5}", text), self.change("put", f"{self.name}-{(number + 4) % 5}", text)
            self.change("delete", f"{self.name}-{(number + 1) % 5}", None)
            self.change("field", f"{self.name}-{number % 3}", text, "map "), self.change("unfield", f"{self.name}-{(number + 1) % 3}", None, "map ")
            self.call("count", "", number)
            self.added += number
            self.call("keep", "diary", text), self.call("keep", f"draft-{number % 2}", text), self.call("delete", f"draft-{(number + 1) % 2}")
            self.private = {f"@{self.id}/diary": text, f"@{self.id}/draft-{number % 2}": text}
            self.is_granted = self.is_granted or "refused" not in self.peer("grant", "diary", self.reader.id)

    def call(self, verb: str, name: str, value: Any = 0) -> None:
        if refused := self.peer(verb, name, value).get("refused"):
            print(f"FAIL {self.name} {verb} {name}: {refused}", flush=True)
            stop_all()
            os._exit(1)

    def change(self, verb: str, name: str, text: str | None, prefix: str = "") -> None:
        self.call(verb, name, text or 0)
        self.shared = {key: value for key, value in (self.shared | {prefix + name: text}).items() if value is not None}

    def restart(self, command: list[str], is_killed: bool) -> None:
        with self.lock:
            if is_killed:
                self.peer.process.kill()
            self.peer.process.communicate()
            self.peer = Peer(self.name, command + self.arguments)
            assert self.peer("id")["id"] == self.id, f"{self.name} has lost its id"
            self.peer("connect")

    def difference(self, members: list["Member"]) -> str:
        records = {other.name: self.peer("lookup", other.name).get("value") for other in members}
        if any(records[other.name] is None or records[other.name] < other.record for other in members if other.record):
            return f"{self.name} reads the records {records}"
        expected: dict[str, Any] = {"set": [], "counter": sum(other.added for other in members)} | self.private
        for other in members:
            expected |= other.shared | {name: text for name, text in other.private.items() if other.is_granted and other.reader is self and "diary" in name}
        return "" if (read := self.peer("read")) == expected else f"{self.name} reads {read}, expected {expected}"


def step(members: list[Member], what: str, *actions: Any) -> None:
    """Runs actions while every member writes, and then waits until all read what was written."""
    done = threading.Event()

    def keep_writing(member: Member) -> None:
        while not done.wait(0.3):
            member.write()

    writers = [threading.Thread(target=keep_writing, args=[member], daemon=True) for member in members]
    for writer in writers:
        writer.start()
    for action in actions:
        action()
        goals = [member.rounds + ROUNDS_PER_STEP for member in members]
        until(lambda: all(member.rounds >= goal for member, goal in zip(members, goals)), f"{what}: the writes do not complete")
    done.set()
    for writer in writers:
        writer.join()
    until(lambda: not any(member.difference(members) for member in members), lambda: "\n".join([what] + [one.difference(members) for one in members]))
    print(f"ok   {what}", flush=True)


def play(old_binaries: str, new_binaries: str, root: str) -> None:
    old = build(old_binaries, f"{root}/old", "Driver.cs")
    new = build(new_binaries, f"{root}/new", "Driver.cs")
    hub = start_hub(old_binaries)
    hub_process = processes[-1]
    members = [Member(name, old + [hub, f"{root}/{name}"]) for name in "abc"]
    for member, reader in zip(members, members[1:] + members[:1]):
        member.reader = reader

    def upgrade_hub() -> None:
        hub_process.terminate()
        hub_process.wait()
        start_hub(new_binaries, int(hub.rsplit(":", 1)[1]))

    step(members, "the old version, with a restart", lambda: None, lambda: members[0].restart(old, is_killed=False))
    for index, member in enumerate(members):
        step(members, f"{member.name} is upgraded, and killed once",
             lambda: member.restart(new, is_killed=index == 1), lambda: member.restart(new, is_killed=True))
        if index == 0:
            expect_quiet(*(one.peer for one in members))
            step(members, "the hub is upgraded", upgrade_hub)
    step(members, "all restart", *(lambda one=one: one.restart(new, is_killed=False) for one in members))
    assert all(member.is_granted for member in members), "a private document was never granted"
    expect_quiet(*(one.peer for one in members))


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        play(sys.argv[1], sys.argv[2], directory)
    finally:
        stop_all()
