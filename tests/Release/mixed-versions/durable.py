#!/usr/bin/env python3
"""Durable messages between this version and the previous release, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/durable.py OLD NEW [CASE...]

OLD and NEW are directories with a built pigeon.dll. A case is SENDER-CARRIER-ADDRESSEE, such as old-new-new, or upgrade-old or upgrade-new.
Exit 0: every message is handled once and in order, and its sender gets the receipt.
"""
import itertools
import sys
import tempfile

from peers import build, start_hub, stop_all, until
from queues import Member

BATCH = 5


class Network:
    def __init__(self, name: str, *versions: str) -> None:
        self.members = [Member(role, hub, name, directory, built[version]) for role, version in zip(("sender", "carrier", "addressee"), versions)]
        self.sender, self.carrier, self.addressee = self.members
        self.ids: list[str] = []
        for member in self.members[1:]:
            self.sender.expect("ask", member.name)
        self.enqueue()
        self.expect_receipts()

    def enqueue(self) -> None:
        for _ in range(BATCH):
            if not isinstance(result := self.sender("enqueue", self.addressee.name, len(self.ids)), str):
                sys.exit(f"FAIL {self.sender.state}: {result}")
            self.ids.append(result)

    def expect_receipts(self) -> None:
        self.addressee.expect_handled(len(self.ids))
        for message in self.ids:
            self.sender.expect("receipt", message)
        self.addressee.expect_handled(len(self.ids))

    def relay(self, upgrade: list[str] | None = None) -> None:
        """Sender and addressee are not online together until the messages have passed through the carrier."""
        self.addressee.peer.process.communicate()
        self.enqueue()
        self.sender.expect("copies")
        self.sender.kill()
        if upgrade:
            self.carrier.peer.process.communicate()
            self.carrier.start(upgrade)
        self.addressee.start(upgrade)
        self.addressee.expect_handled(len(self.ids))
        self.sender.start(upgrade)
        self.expect_receipts()

    def end(self) -> None:
        for member in self.members:
            until(lambda: member("waiting") == 0, lambda: f"{member.state} still holds {member('waiting')} messages")
        for member in self.members:
            member.kill()


def play(case: str) -> None:
    if not case.startswith("upgrade"):
        network = Network(case, *case.split("-"))
        network.relay()
    else:
        # Only the sender has these messages when it is upgraded. They keep their ids and their place.
        network, version = Network(case, "old", "old", "old"), case.split("-")[1]
        if version == "new":
            network.relay(upgrade=built["new"])
        for member in network.members[1:]:
            member.peer.process.communicate()
        network.enqueue()
        network.sender.kill()
        network.sender.start(built["new"])
        network.enqueue()
        network.carrier.start()
        network.addressee.start()
        network.expect_receipts()
    network.end()
    print(f"ok   {case}", flush=True)


if len(sys.argv) < 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        built = {name: build(binaries, f"{directory}/{name}", "QueueDriver.cs") for name, binaries in zip(("old", "new"), sys.argv[1:])}
        hub = start_hub(sys.argv[2])
        mixed = ["-".join(versions) for versions in itertools.product(built, repeat=3) if len(set(versions)) > 1]
        for one in sys.argv[3:] or [*mixed, "upgrade-old", "upgrade-new"]:
            play(one)
    finally:
        stop_all()
