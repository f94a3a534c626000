#!/usr/bin/env python3
"""Topics and requests between this version and the previous release, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/messaging.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: every request is answered, and every message arrives once and in order.
"""
import itertools
import sys
import tempfile

from peers import PADDING, Peer, build, start_hub, stop_all, until

MESSAGES = 50


def exchange(sender: Peer, receiver: Peer) -> None:
    until(lambda: sender("ask", receiver.name, "first") == f"{receiver.name}:first{PADDING}", f"{sender.name} gets no answer from {receiver.name}")
    for number in range(MESSAGES):
        sender("publish", "", number)
        if (reply := sender("ask", receiver.name, str(number))) != f"{receiver.name}:{number}{PADDING}":
            sys.exit(f"FAIL request {number} of {sender.name} to {receiver.name}: {reply[:200]}")
    sent = [f"{sender.name}:{number}" for number in range(MESSAGES)]
    until(lambda: [one for one in receiver("received") if one.startswith(f"{sender.name}:")] == sent, f"{receiver.name} lacks messages of {sender.name}")


def play(versions: dict[str, list[str]], hub: str, left: str, middle: str | None, right: str) -> None:
    """With a forwarder, the two ends have no kind of link in common, so all their traffic passes through it."""
    network = "-".join(filter(None, (left, middle, right)))
    ends = [Peer(name, versions[version] + [hub, name, network, links])
            for name, version, links in (("left", left, "webrtc"), ("right", right, "direct" if middle else "webrtc"))]
    others = [Peer("middle", versions[middle] + [hub, "middle", network, "direct, webrtc"])] if middle else []
    for sender, receiver in itertools.permutations(ends):
        exchange(sender, receiver)
    if (links := [end("links") for end in ends]) != [1, 1]:
        sys.exit(f"FAIL {network}: the ends have {links} links instead of one each")
    print(f"ok   {network}", flush=True)
    for peer in ends + others:
        peer.process.communicate()


def share(versions: dict[str, list[str]], hub: str) -> None:
    """The workers of one group have different versions."""
    publisher, *workers = [Peer(name, versions[version] + [hub, name, "group", "webrtc"])
                           for name, version in (("publisher", "old"), ("worker-1", "old"), ("worker-2", "new"))]
    for sender, receiver in itertools.permutations([publisher, *workers], 2):
        until(lambda: sender("ask", receiver.name, "").startswith(receiver.name), f"{sender.name} gets no answer from {receiver.name}")
    for number in range(MESSAGES):
        publisher("publish", "", number)
    for worker in workers:
        publisher("ask", worker.name, "")
    sent = sorted(f"publisher:{number}" for number in range(MESSAGES))
    until(lambda: sorted(one for worker in workers for one in worker("received")) == sent, "the group does not get each message once")
    print("ok   group", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        built = {name: build(binaries, f"{directory}/{name}", "MessagingDriver.cs") for name, binaries in zip(("old", "new"), sys.argv[1:])}
        old_hub, new_hub = map(start_hub, sys.argv[1:])
        play(built, new_hub, "old", None, "new")
        play(built, old_hub, "new", None, "old")
        play(built, old_hub, "new", "old", "new")
        play(built, new_hub, "old", "new", "old")
        play(built, new_hub, "old", "old", "new")
        play(built, new_hub, "old", "new", "new")
        share(built, new_hub)
    finally:
        stop_all()
