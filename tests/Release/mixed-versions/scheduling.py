#!/usr/bin/env python3
"""Scheduled and keyed messages through an upgrade of their sender (docs/internals/test-suites.md).

    tests/Release/mixed-versions/scheduling.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: no message runs early or out of order, and none is lost.
"""
import glob
import json
import sys
import tempfile
import time

from peers import JsonPeer, expect, start_hub, stop_all, until


def start(binaries: str, name: str) -> JsonPeer:
    return JsonPeer(binaries, hub, "--network", "fleet", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")


def play(old: str, new: str) -> None:
    office, shop = start(old, "office"), start(old, "shop")
    until(lambda: '"office"' in json.dumps(shop("members")), "the office is not listed")
    for topic in "named", "news":
        office("subscribe", topic=topic, acceptDurable=True)
    due = time.time() + 10
    scheduled = [
        shop.enqueue("named", "named", to="office", notBefore=int(due * 1000)),
        shop.enqueue("work", "work", notBefore=int(due * 1000)),
        shop("enqueueAll", topic="news", content="news", expiresInSeconds=3600, notBefore=int(due * 1000))["messageId"],
    ]
    keyed = [shop.enqueue("steps", number, orderingKey="order-1") for number in range(5)]
    distant = shop.enqueue("named", "distant", to="office", notBefore=int(due * 1000) + 1_800_000)
    shop.kill()

    shop = start(new, "shop")
    keyed += [shop.enqueue("steps", number, orderingKey="order-1") for number in range(5, 10)]
    worker = start(new, "worker")
    for topic in "work", "steps":
        worker("subscribe", topic=topic, group="workers", acceptDurable=True)
    until(lambda: any([*office.received("named"), *office.received("news"), *worker.received("work")]), "no scheduled message arrives")
    expect("the first scheduled message is due", time.time() >= due, True)
    for message in scheduled + keyed:
        shop.expect_state(message, "handled")
    for receiver, topic in (office, "named"), (office, "news"), (worker, "work"):
        receiver.expect_received(topic, [topic])
    worker.expect_received("steps", list(range(10)))
    expect("the message that is not due", shop("queueCancel", messageId=distant)["state"], "cancelled")
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    print("ok   the upgraded sender delivers them, when due and in order", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
