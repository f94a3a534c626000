#!/usr/bin/env python3
"""Durable messages through an interrupted upgrade from 0.4.0, a downgrade and another upgrade, as real processes on loopback (docs/testing.md).

    tests/mixed-versions/downgrade.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. The shop changes its version, and is killed each time. Exit 0: every message is handled
once, and no loss is reported.
"""
import glob
import itertools
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any

from peers import HANG_GUARD, processes, start_hub, stop_all, until

# These processes live for seconds, and would spend most of their CPU time on optimizing code.
os.environ |= {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0"}

HISTORY = 1000  # the number of failed messages that 0.4.0 remembers


class Node:
    """`pigeon join --json`"""

    def __init__(self, binaries: str, name: str) -> None:
        self.ids, self.replies, self.events = itertools.count(), {}, []
        self.process = subprocess.Popen(
            ["dotnet", f"{binaries}/pigeon.dll", "join", hub, "--network", "fleet", "--no-fallback", "--link", "direct", "--name", name,
             "--state", f"{root}/{name}", "--json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        processes.append(self.process)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for event in (json.loads(line) for line in self.process.stdout if line.endswith("\n")):
            if event["event"] == "reply":
                self.replies[event["id"]] = event
            else:
                self.events.append(event)

    def send(self, cmd: str, **fields: Any) -> int:
        print(json.dumps({"id": (number := next(self.ids)), "cmd": cmd} | fields), file=self.process.stdin, flush=True)
        return number

    def result(self, number: int) -> Any:
        until(lambda: number in self.replies, f"command {number} is not answered")
        return self.replies[number].get("result") if self.replies[number]["ok"] else sys.exit(f"FAIL {self.replies[number]}")

    def __call__(self, cmd: str, **fields: Any) -> Any:
        return self.result(self.send(cmd, **fields))

    def enqueue(self, topic: str, content: Any, **fields: Any) -> str:
        lifetime = {} if "noExpiry" in fields else {"expiresInSeconds": 3600}
        return self("enqueue", topic=topic, content=content, **lifetime | fields)["messageId"]

    def received(self, topic: str, kind: str = "message") -> list[Any]:
        return [event for event in self.events if event["event"] == kind and event.get("topic") == topic]

    def expect_received(self, topic: str, expected: list[Any]) -> None:
        until(lambda: len(self.received(topic)) >= len(expected), lambda: f"{topic}: {len(self.received(topic))} of {len(expected)} arrived")
        expect(topic, [event["content"] for event in self.received(topic)], expected)

    def expect_state(self, message: str, state: str) -> None:
        until(lambda: self("queueGet", messageId=message)["state"] == state, lambda: f"not {state}: {self('queueGet', messageId=message)}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def expect(what: str, actual: Any, expected: Any) -> None:
    if actual != expected:
        sys.exit(f"FAIL {what}: {actual} instead of {expected}")


def exchange(shop: Node, office: Node, topic: str) -> None:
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

    before, deadline, shop = files(), time.monotonic() + HANG_GUARD, Node(binaries, "shop")
    while files() == before and time.monotonic() < deadline:
        time.sleep(0.001)
    shop.kill()


def play(old: str, new: str) -> None:
    office, shop = Node(new, "office"), Node(old, "shop")
    exchange(shop, office, "before")
    shop.enqueue("sales", "before the upgrade", to="office")
    shop.kill()
    print("ok   messages pass both ways", flush=True)

    kill_at_first_write(new)
    kill_at_first_write(new)
    shop = Node(new, "shop")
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

    shop = Node(old, "shop")
    exchange(shop, office, "during")
    office("subscribe", topic="counts", group="office")
    shop.expect_state(shop.enqueue("counts", "repeated", dedupKey="monday"), "handled")
    shop.enqueue("sales", "during the downgrade", to="office")
    office("subscribe", topic="sales")
    sales = ["before the upgrade", "without expiry", "during the downgrade"]
    office.expect_received("sales", sales)
    shop.kill()
    print("ok   the earlier version reads the state", flush=True)

    shop = Node(new, "shop")
    expect("the rejected message", shop("queueGet", messageId=rejected).get("content"), "rejected")
    expect("the message whose key was reused", shop("queueGet", messageId=reused)["state"], "cancelled")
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
