#!/usr/bin/env python3
"""Scheduled and keyed messages with an older worker, and through a rollback of their sender (docs/internals/test-suites.md).

    tests/Release/mixed-versions/scheduling.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: no message runs early or out of order, and none is lost.
"""
import glob
import json
import subprocess
import sys
import tempfile
import time

from peers import JsonPeer, expect, start_hub, stop_all, until


def start(binaries: str, name: str) -> JsonPeer:
    return JsonPeer(binaries, hub, "--network", "fleet", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")


def downgrade(new: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["dotnet", f"{new}/pigeon.dll", "downgrade", "--state", f"{root}/shop"], capture_output=True, text=True, check=False)


def play(old: str, new: str) -> None:
    office, shop = start(old, "office"), start(new, "shop")
    until(lambda: '"office"' in json.dumps(shop("members")), "the office is not listed")
    due = time.time() + 10
    scheduled = [
        shop.enqueue("named", "named", to="office", notBefore=int(due * 1000)),
        shop.enqueue("work", "work", notBefore=int(due * 1000)),
        shop("enqueueAll", topic="news", content="news", expiresInSeconds=3600, notBefore=int(due * 1000))["messageId"],
    ]
    keyed = [shop.enqueue("steps", number, orderingKey="order-1") for number in range(5)]
    distant = shop.enqueue("named", "distant", to="office", notBefore=int(due * 1000) + 1_800_000)
    shop.kill()
    refused = downgrade(new)
    expect(f"the downgrade names its obstacle in {refused.stderr!r}", "a due time or an ordering key" in refused.stderr, True)
    expect("its exit code", refused.returncode, 1)

    shop = start(old, "shop")
    for topic in "named", "news", "plain":
        office("subscribe", topic=topic)
    for topic in "work", "steps":
        office("subscribe", topic=topic, group="office")
    until(lambda: '"office"' in json.dumps(shop("members")), "the office is not listed")
    until(lambda: time.time() > due, "the clock stands still")
    shop.expect_state(shop.enqueue("plain", "during the rollback", to="office"), "handled")
    expect("messages that the earlier version has sent", [office.received(topic) for topic in ("named", "news", "work", "steps")], [[]] * 4)
    shop.kill()
    print("ok   the earlier version sends none of them", flush=True)

    shop = start(new, "shop")
    for message in scheduled + keyed:
        shop.expect_state(message, "handled")
    for topic, contents in ("named", ["named"]), ("news", ["news"]), ("work", ["work"]), ("steps", list(range(5))):
        office.expect_received(topic, contents)
    expect("the message that is not due", shop("queueCancel", messageId=distant)["state"], "cancelled")
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    shop.kill()
    expect("the exit code of the next downgrade", downgrade(new).returncode, 0)
    print("ok   the next upgrade sends them to the earlier version", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
