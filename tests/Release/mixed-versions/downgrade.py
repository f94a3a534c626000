#!/usr/bin/env python3
"""Durable messages through an interrupted upgrade from 0.4.0 or 0.5.0, a downgrade and another upgrade (docs/internals/test-suites.md).

    tests/Release/mixed-versions/downgrade.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. The shop changes its version, and is killed each time. Exit 0: every message is handled
once, and no loss is reported.
"""
import glob
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from peers import HANG_GUARD, JsonPeer, expect, start_hub, stop_all, until

# These processes live for seconds, and would spend most of their CPU time on optimizing code.
os.environ |= {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0"}

HISTORY = 1000  # the number of failed messages that 0.4.0 remembers


def start(binaries: str, name: str) -> JsonPeer:
    return JsonPeer(binaries, hub, "--network", "fleet", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")


def exchange(shop: JsonPeer, office: JsonPeer, topic: str) -> None:
    shop("subscribe", topic=topic), office("subscribe", topic=topic)
    for sender, receiver, name in (shop, office, "office"), (office, shop, "shop"):
        until(lambda: f'"{name}"' in json.dumps(sender("members")), f"{name} is not listed")
        sender.expect_state(sender.enqueue(topic, name, to=name), "handled")
        receiver.expect_received(topic, [name])


def kill_at_first_write(binaries: str) -> None:
    def files() -> list[int]:
        try:
            return [os.stat(f"{root}/shop/documents.db{suffix}").st_mtime_ns for suffix in ("", "-wal")]
        except FileNotFoundError:
            return []

    before, deadline, shop = files(), time.monotonic() + HANG_GUARD, start(binaries, "shop")
    while files() == before and time.monotonic() < deadline:
        time.sleep(0.001)
    shop.kill()


def expect_refused_untouched(binaries: str) -> None:
    def files() -> list[bytes]:
        return [Path(f"{root}/shop/documents.db{suffix}").read_bytes() for suffix in ("", "-wal")]

    before = files()
    shop = start(binaries, "shop")
    call = shop.send("enqueue", topic="sales", content="refused", to="office", expiresInSeconds=3600)
    until(lambda: call in shop.replies, "the earlier version does not answer")
    shop.kill()
    expect(f"the layout is named in {shop.replies[call]}", "layout 3" in json.dumps(shop.replies[call]), True)
    # Version 0.4.0 merges the log when it closes the file, which changes no data.
    if "0.4.0" not in subprocess.check_output(["dotnet", f"{binaries}/pigeon.dll", "--version"], text=True):
        expect("the refused files are unchanged", files() == before, True)


def play(old: str, new: str) -> None:
    office, shop = start(new, "office"), start(old, "shop")
    exchange(shop, office, "before")
    shop.enqueue("sales", "before the upgrade", to="office")
    shop.kill()
    print("ok   messages pass both ways", flush=True)

    kill_at_first_write(new)
    kill_at_first_write(new)
    shop = start(new, "shop")
    office("serve", topic="returns")
    rejected = shop.enqueue("returns", "rejected", to="office")
    until(lambda: office.received("returns", "request"), "the office gets no request")
    office("answer", requestId=office.received("returns", "request")[0]["requestId"], reject="not today")
    shop.expect_state(rejected, "rejected")
    shop.enqueue("sales", "without expiry", noExpiry=True, to="office")
    shop("enqueueAll", topic="news", content="to all", expiresInSeconds=3600)
    reused = shop.enqueue("counts", "expired", expiresInSeconds=1, dedupKey="monday")
    calls = [shop.send("enqueue", topic=f"logs.{min(number, 1)}", content=number, expiresInSeconds=1)
             for number in range(HISTORY + 10)]
    expired = [shop.result(call)["messageId"] for call in calls]
    shop.expect_state(max(expired), "expired")
    shop.kill()
    print("ok   the upgrade survives kills", flush=True)

    expect_refused_untouched(old)
    subprocess.run(["dotnet", f"{new}/pigeon.dll", "downgrade", "--state", f"{root}/shop"], stdout=subprocess.DEVNULL, check=True)
    shop = start(old, "shop")
    exchange(shop, office, "during")
    office("subscribe", topic="counts", group="office")
    repeated = shop.enqueue("counts", "repeated", dedupKey="monday")
    shop.expect_state(repeated, "handled")
    shop.enqueue("sales", "during the downgrade", to="office")
    office("subscribe", topic="sales")
    sales = ["before the upgrade", "without expiry", "during the downgrade"]
    office.expect_received("sales", sales)
    shop.kill()
    print("ok   the earlier version reads the state", flush=True)

    shop = start(new, "shop")
    expect("the rejected message", shop("queueGet", messageId=rejected).get("content"), "rejected")
    # Version 0.5.0 revives it, whereas 0.4.0 does not see it.
    expect("the message whose key was reused", shop("queueGet", messageId=reused)["state"], "handled" if repeated == reused else "cancelled")
    expect("expired messages", len(shop("queue", state="expired", limit=2 * HISTORY)["messages"]), len(expired))
    office("subscribe", topic="logs.0", group="office"), office("subscribe", topic="news")
    shop("queueRetry", all=True, topic="logs.0", expiresInSeconds=3600)
    office.expect_received("logs.0", [0])
    for topic, contents in ("news", ["to all"]), ("counts", ["repeated"]), ("sales", sales):
        office.expect_received(topic, contents)
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    print("ok   the next upgrade finds what the earlier version has ignored", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
