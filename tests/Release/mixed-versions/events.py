#!/usr/bin/env python3
"""Events between this version and the previous release, and through an upgrade of their publisher (docs/internals/test-suites.md).

    tests/Release/mixed-versions/events.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: the subscribers of both versions handle every event, in the order of its key.
"""
import glob
import json
import sys
import tempfile

from peers import JsonPeer, expect, start_hub, stop_all, until

PAID = "order.paid"


def start(binaries: str, name: str, *known: str) -> JsonPeer:
    peer = JsonPeer(binaries, hub, "--network", "shop", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")
    until(lambda: all(f'"{other}"' in json.dumps(peer("members")) for other in known), f"{name} does not list {known}")
    return peer


def subscribe(binaries: str, name: str) -> JsonPeer:
    subscriber = start(binaries, name)
    subscriber("serve", topic=PAID, subscriber=name)
    subscriber("waitUntilSubscribed")
    return subscriber


def publish(publisher: JsonPeer, numbers: range) -> dict[int, str]:
    return {number: publisher.enqueue(PAID, number, subscribers=True, orderingKey="order-1") for number in numbers}


def expect_handled(publisher: JsonPeer, subscribers: dict[str, JsonPeer], events: dict[int, str]) -> None:
    for name, subscriber in subscribers.items():
        for number, event in events.items():
            request = subscriber.wait_for("request", topic=PAID, content=number)
            expect("the event and its subscriber", (request["messageId"], request["subscriber"]), (event, name))
            subscriber("answer", requestId=request["requestId"], content=None)
        expect(f"the events at {name}", [request["content"] for request in subscriber.received(PAID, "request")], list(events))
    for event in events.values():
        publisher.expect_state(event, "handled")


def play(old: str, new: str) -> None:
    versions = {"billing": old, "shipping": new}
    subscribers = {name: subscribe(binaries, name) for name, binaries in versions.items()}
    ordering = start(old, "ordering", *versions)
    expect_handled(ordering, subscribers, publish(ordering, range(3)))
    print("ok   the events of the previous release reach both versions", flush=True)

    for subscriber in subscribers.values():
        subscriber("quit")
        subscriber.process.wait()
    waiting = publish(ordering, range(3, 6))
    ordering.kill()
    ordering = start(new, "ordering")
    waiting |= publish(ordering, range(6, 9))
    subscribers = {name: subscribe(binaries, name) for name, binaries in versions.items()}
    expect_handled(ordering, subscribers, waiting)
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    print("ok   the upgraded publisher delivers the waiting events before its own", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
