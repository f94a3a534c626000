#!/usr/bin/env python3
"""Scheduled and keyed outbox rows through a rolling upgrade and a rollback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/outbox.py OLD NEW

OLD and NEW are outputs of PeerPigeon.Docs.Tests. Exit 0: the old relay sends no such row, and each is booked once, in the order of its key.
"""
import sys
import tempfile
import time

from peers import Peer, build, expect, start_hub, stop_all, until

# The values of OutboxState.
ENQUEUED, FAILED, SCHEDULED = 1, 2, 5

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


def upgrade(old: list[str], new: list[str]) -> Peer:
    """Returns the upgraded replica, which has the lease."""
    office, first = start(old, "office"), start(old, "first")
    first("plain", "", PLAIN[0])
    expect_rows(first, [])

    second = start(new, "second")
    second("scheduled", str(int(time.time()) + 3600), DISTANT)
    due = int(time.time()) + 3
    second("scheduled", str(due), DUE[0])
    add_keyed(second, KEYED[:20])
    until(lambda: time.time() > due, "the clock stands still")
    second("plain", "", PLAIN[1])
    expect_rows(first, [SCHEDULED] * 2 + [FAILED] * 20)
    expect_booked(office, keyed=0, plain=2, due=0)
    print("ok   the old relay sends neither scheduled nor keyed rows", flush=True)

    stop(first)
    add_keyed(second, KEYED[20:40])
    expect_rows(second, [SCHEDULED])
    expect_booked(office, keyed=40, plain=2, due=1)
    stop(office)
    print("ok   the new relay resumes them, before later rows of their key", flush=True)
    return second


def roll_back(old: list[str], new: list[str], second: Peer) -> None:
    add_keyed(second, KEYED[40:60])
    second("plain", "", PLAIN[2])
    expect_rows(second, [SCHEDULED] + [ENQUEUED] * 21)
    due = int(time.time()) + 5
    second("scheduled", str(due), DUE[1])
    kill(second)

    # Its state directory still has the keyed messages that the new relay has enqueued.
    second, office = start(old, "second"), start(old, "office")
    until(lambda: time.time() > due, "the clock stands still")
    held = [SCHEDULED] + [FAILED] * 20 + [SCHEDULED]
    expect_rows(second, held)
    expect("the rows that an operator retries", second("retry"), 20)
    second("plain", "", PLAIN[3])
    expect_rows(second, held)
    expect_booked(office, keyed=40, plain=4, due=1)
    print("ok   after a rollback, the old relay keeps them, and sends the other rows", flush=True)

    stop(second)
    second = start(new, "second")
    add_keyed(second, KEYED[60:80])
    expect_rows(second, [SCHEDULED])
    expect_booked(office, keyed=80, plain=4, due=2)
    print("ok   the next upgrade loses nothing", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        drivers = [
            build(binaries, f"{root}/{symbol}", "OutboxDriver.cs", symbol, host="PeerPigeon.Docs.Tests")
            for binaries, symbol in zip(sys.argv[1:], ["OLD", "NEW"])
        ]
        hub = start_hub(sys.argv[2])
        roll_back(*drivers, upgrade(*drivers))
    finally:
        stop_all()
