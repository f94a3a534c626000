#!/usr/bin/env python3
"""Scheduled and keyed outbox rows through a rolling upgrade (docs/internals/test-suites.md).

    tests/Release/mixed-versions/outbox.py OLD NEW

OLD and NEW are outputs of PeerPigeon.Docs.Tests. Exit 0: the relay of each version sends the other's rows, and each is booked once, in the order of its key.
"""
import sys
import tempfile
import time

from peers import Peer, build, expect, start_hub, stop_all, until

# The values of OutboxState.
ENQUEUED, SCHEDULED = 1, 5

# The numbers of the sales. Keyed ones count from 0.
KEYED, PLAIN, DUE = range(100), range(100, 200), range(200, 300)
DISTANT = 300


def start(driver: list[str], name: str) -> Peer:
    database = "office" if name == "office" else "shop"
    peer = Peer(name, [*driver, hub, name, f"{root}/{name}", f"{root}/{database}.db"])
    peer("states")
    return peer


def stop(peer: Peer) -> None:
    peer.process.communicate()
    expect(f"the exit code of {peer.name}", peer.process.returncode, 0)


def kill(peer: Peer) -> None:
    peer.process.kill()
    peer.process.communicate()


def add_keyed(shop: Peer, numbers: range) -> None:
    for number in numbers:
        shop("keyed", "order-1", number)


def expect_rows(shop: Peer, states: list[int]) -> None:
    until(lambda: shop("states") == states, lambda: f"the rows have the states {shop('states')} instead of {states}")


def expect_booked(office: Peer, keyed: int, plain: int, due: int) -> None:
    booked = office("booked")
    expect("the keyed sales", [sale for sale in booked if sale in KEYED], list(KEYED[:keyed]))
    expect("the other sales", sorted(sale for sale in booked if sale not in KEYED), [*PLAIN[:plain], *DUE[:due]])


def upgrade(old: list[str], new: list[str]) -> None:
    office, first = start(old, "office"), start(old, "first")
    first("plain", "", PLAIN[0])
    expect_rows(first, [])

    second = start(new, "second")
    second("scheduled", str(int(time.time()) + 3600), DISTANT)
    second("scheduled", str(int(time.time()) + 3), DUE[0])
    add_keyed(second, KEYED[:20])
    second("plain", "", PLAIN[1])
    expect_rows(first, [SCHEDULED])
    expect_booked(office, keyed=20, plain=2, due=1)
    print("ok   the old relay sends the rows of the new version", flush=True)

    stop(office)
    add_keyed(first, KEYED[20:40])
    first("plain", "", PLAIN[2])
    expect_rows(first, [SCHEDULED] + [ENQUEUED] * 21)
    first("scheduled", str(int(time.time()) + 5), DUE[1])
    kill(first)
    add_keyed(second, KEYED[40:60])
    office = start(new, "office")
    expect_rows(second, [SCHEDULED])
    expect_booked(office, keyed=60, plain=3, due=2)
    print("ok   the new relay resumes the rows of the old one, before later rows of their key", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        drivers = [
            build(binaries, f"{root}/{version}", "OutboxDriver.cs", host="PeerPigeon.Docs.Tests")
            for binaries, version in zip(sys.argv[1:], ["old", "new"])
        ]
        hub = start_hub(sys.argv[2])
        upgrade(*drivers)
    finally:
        stop_all()
