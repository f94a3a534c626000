#!/usr/bin/env python3
"""Events beside an older member, and through a rollback of their publisher (docs/internals/test-suites.md).

    tests/Release/mixed-versions/events.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: the older version gets and sends no event, and none is lost.
"""
import glob
import json
import subprocess
import sys
import tempfile

from peers import JsonPeer, expect, start_hub, stop_all, until

PAID = "order.paid"


def start(binaries: str, name: str, *known: str) -> JsonPeer:
    peer = JsonPeer(binaries, hub, "--network", "shop", "--no-fallback", "--link", "direct", "--name", name, "--state", f"{root}/{name}")
    until(lambda: all(f'"{other}"' in json.dumps(peer("members")) for other in known), f"{name} does not list {known}")
    return peer


def start_billing(new: str) -> JsonPeer:
    billing = start(new, "billing", "older")
    billing("serve", topic=PAID, subscriber="billing")
    billing("waitUntilSubscribed")
    return billing


def handle(peer: JsonPeer, content: object) -> dict:
    request = peer.wait_for("request", topic=PAID, content=content)
    peer("answer", requestId=request["requestId"], content=None)
    return request


def downgrade(new: str) -> subprocess.CompletedProcess[str]:
    command = ["dotnet", f"{new}/pigeon.dll", "downgrade", "--state", f"{root}/ordering"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def play(old: str, new: str) -> None:
    older = start(old, "older")
    older("serve", topic=PAID)
    older("subscribe", topic=PAID, group="billing")
    billing, ordering = start_billing(new), start(new, "ordering", "older", "billing")
    first = ordering.enqueue(PAID, 0, subscribers=True)
    expect("the subscriber of the event", handle(billing, 0)["subscriber"], "billing")
    ordering.expect_state(first, "handled")
    until(lambda: '"billing"' in json.dumps(older("members")), "the older member does not list the replica")
    asked = older.send("ask", to="billing", topic=PAID, content="request")
    expect("the subscriber of a request", handle(billing, "request")["subscriber"], None)
    older.result(asked)
    print("ok   the earlier version shares the network, and uses the subscriber's handler", flush=True)

    billing("quit")
    waiting = [ordering.enqueue(PAID, number, subscribers=True, orderingKey="order-1") for number in (1, 2)]
    waiting.append(ordering.enqueue(PAID, 3, subscribers=True))
    named = ordering.enqueue(PAID, "named", to="older")
    handle(older, "named")
    ordering.expect_state(named, "handled")
    ordering.kill()
    refused = downgrade(new)
    expect(f"the downgrade names the events in {refused.stderr!r}", "with subscribers" in refused.stderr and PAID in refused.stderr, True)
    expect("its exit code", refused.returncode, 1)

    billing, ordering = start_billing(new), start(old, "ordering", "older", "billing")
    during = ordering.enqueue(PAID, "during the rollback", to="older")
    handle(older, "during the rollback")
    ordering.expect_state(during, "handled")
    ordering.kill()
    expect("events that the earlier version has sent", billing.received(PAID, "request"), [])
    print("ok   the earlier version sends no event", flush=True)

    ordering = start(new, "ordering")
    for number, event in enumerate(waiting, 1):
        expect("the id of the event", handle(billing, number)["messageId"], event)
        ordering.expect_state(event, "handled")
    received = older.received(PAID, "request") + older.received(PAID)
    expect("what the older member has received", [one["content"] for one in received], ["named", "during the rollback"])
    expect("errors of the older member", [event for event in older.events if event["event"] == "error"], [])
    expect("reported damage", glob.glob(f"{root}/*/*.losses") + glob.glob(f"{root}/*/*.damaged-*"), [])
    ordering.kill()
    expect("the exit code of the next downgrade", downgrade(new).returncode, 0)
    print("ok   the next upgrade delivers them, and the older member has had none", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(sys.argv[2])
        play(sys.argv[1], sys.argv[2])
    finally:
        stop_all()
