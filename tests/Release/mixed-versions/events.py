#!/usr/bin/env python3
"""Work and events through the upgrade of their sender and their receivers (docs/internals/test-suites.md).

    tests/Release/mixed-versions/events.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: between the versions they wait and are reported. Once both ends are
upgraded, each is handled at its first attempt, in the order of its key.
"""
import glob
import json
import sys
import tempfile

from peers import JsonPeer, expect, start_hub, stop_all, until

PAID, JOB = "order.paid", "invoice"


def start(binaries: str, name: str, *known: str) -> JsonPeer:
    peer = JsonPeer(binaries, hub, "--network", "shop", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")
    until(lambda: all(f'"{other}"' in json.dumps(peer("members")) for other in known), f"{name} does not list {known}")
    return peer


def subscribe(binaries: str, name: str) -> JsonPeer:
    subscriber = start(binaries, name)
    subscriber("serve", topic=PAID, subscriber=name)
    if name == "shipping":
        subscriber("serve", topic=JOB)
    subscriber("waitUntilSubscribed")
    return subscriber


def publish(publisher: JsonPeer, numbers: range) -> dict[int, str]:
    return {number: publisher.enqueue(PAID, number, subscribers=True, orderingKey="order-1") for number in numbers}


def handle(receiver: JsonPeer, topic: str, messages: dict[int, str], subscriber: str | None) -> None:
    for number, message in messages.items():
        request = receiver.wait_for("request", topic=topic, content=number)
        expect("the message and its subscriber", (request["messageId"], request.get("subscriber")), (message, subscriber))
        receiver("answer", requestId=request["requestId"], content=None)
    expect(f"the order of {topic}", [request["content"] for request in receiver.received(topic, "request")], list(messages))


def expect_problem(sender: JsonPeer, text: str) -> None:
    until(lambda: text in json.dumps(sender("status")["problems"]), lambda: f"no problem says '{text}': {sender('status')['problems']}")


def stop(peer: JsonPeer) -> None:
    peer("quit")
    peer.process.wait()


def play(old: str, new: str) -> None:
    billing, shipping = subscribe(old, "billing"), subscribe(new, "shipping")
    ordering = start(old, "ordering", "billing", "shipping")
    first = publish(ordering, range(3))
    jobs = {number: ordering.enqueue(JOB, number, orderingKey="order-1", maxAttempts=1) for number in range(3)}
    handle(billing, PAID, first, "billing")
    expect_problem(ordering, "upgrade")
    expect("what has crossed the versions", shipping.received(PAID, "request") + shipping.received(JOB, "request"), [])
    print("ok   the previous release keeps and reports what is for an upgraded receiver", flush=True)

    until(lambda: "subscriber:billing" not in json.dumps(ordering("queue", state="waiting")), "billing's outcomes do not arrive")
    ordering.kill()
    ordering = start(new, "ordering", "billing", "shipping")
    later = publish(ordering, range(3, 6))
    handle(shipping, PAID, first | later, "shipping")
    handle(shipping, JOB, jobs, None)
    print("ok   the upgraded sender delivers what has waited before its own", flush=True)

    expect_problem(ordering, "upgrade member billing")
    expect("the events at the previous release", len(billing.received(PAID, "request")), len(first))
    stop(billing)
    handle(subscribe(new, "billing"), PAID, later, "billing")
    for message in [*(first | later).values(), *jobs.values()]:
        ordering.expect_state(message, "handled")
    expect("the attempts of the jobs", [ordering("queueGet", messageId=job)["attempts"] for job in jobs.values()], [1] * len(jobs))
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    print("ok   this version keeps and reports what is for an old receiver, until that is upgraded", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
