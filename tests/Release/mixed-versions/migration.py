#!/usr/bin/env python3
"""The work that the previous release has stored, through kills during its migration (docs/internals/test-suites.md).

    tests/Release/mixed-versions/migration.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: every job keeps its id and its key, and is handled once, in order.
"""
import contextlib
import glob
import os
import shutil
import sqlite3
import sys
import tempfile
import time

from peers import HANG_GUARD, JsonPeer, expect, start_hub, stop_all, until

JOBS, KILLS = 2000, 3
PADDING = "." * 10_000  # so that the migration takes many transactions
BYTES_BEFORE_KILL = 12 << 20  # more than the recovery from the previous kill writes


def start(binaries: str, name: str) -> JsonPeer:
    return JsonPeer(binaries, hub, "--network", "shop", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")


def enqueue_all(sender: JsonPeer) -> list[str]:
    calls = [
        sender.send("enqueue", topic="steps", content=[number, PADDING], expiresInSeconds=3600, orderingKey="order-1", dedupKey=f"{number}")
        for number in range(JOBS)
    ]
    return [sender.result(call)["messageId"] for call in calls]


def count_bodies() -> int:
    """Reads a copy, so that the next start finds the files as the kill has left them."""
    with tempfile.TemporaryDirectory() as copy:
        for path in glob.glob(f"{root}/sender/documents.db*"):
            shutil.copy(path, copy)
        with contextlib.closing(sqlite3.connect(f"{copy}/documents.db")) as database:
            return database.execute("SELECT count(*) FROM queue_bodies").fetchone()[0]


def kill_during_migration(binaries: str) -> None:
    def written() -> int:
        with open(f"/proc/{sender.process.pid}/io", encoding="ascii") as counters:
            return int(dict(line.split(": ") for line in counters)["wchar"])

    sender, deadline = start(binaries, "sender"), time.monotonic() + HANG_GUARD
    while written() < BYTES_BEFORE_KILL and time.monotonic() < deadline:
        os.sched_yield()
    sender.kill()


def play(old: str, new: str) -> None:
    sender = start(old, "sender")
    jobs = enqueue_all(sender)
    sender("quit")
    sender.process.wait()

    bodies = [count_bodies()]
    for _ in range(KILLS):
        kill_during_migration(new)
        bodies.append(count_bodies())
    sender = start(new, "sender")
    expect("the ids for the same keys", enqueue_all(sender), jobs)
    bodies.append(count_bodies())
    expect("each start has migrated a part", bodies, sorted(set(bodies), reverse=True))

    worker = start(new, "worker")
    worker("subscribe", topic="steps", group="workers", acceptDurable=True)
    sender.expect_state(jobs[-1], "handled")
    until(lambda: len(worker.received("steps")) >= JOBS, "the jobs do not arrive")
    expect("the jobs", [(job["content"][0], job["messageId"]) for job in worker.received("steps")], list(enumerate(jobs)))
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    print(f"ok   the migration continues after each kill, from {bodies[0]} to {bodies[-1]} rows", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
