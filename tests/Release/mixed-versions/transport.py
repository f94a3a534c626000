#!/usr/bin/env python3
"""Large values between this version and the previous release, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/transport.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: every way to send delivers the value once and intact, in both directions.
"""
import itertools
import sys
import tempfile

from peers import Peer, build, start_hub, stop_all, until

WAYS = ["byte stream", "document", "durable message", "publication", "request"]


def play(start, left: str, middle: str | None, right: str) -> None:
    """With a forwarder, the two ends have no kind of link in common. Their traffic is then routed, and compressed although it is on loopback."""
    network = "-".join(filter(None, (left, middle, right)))
    ends = [start(left, "left", network, "webrtc"), start(right, "right", network, "direct" if middle else "webrtc")]
    others = [start(middle, "middle", network, "direct, webrtc")] if middle else []
    for sender, receiver in itertools.permutations(ends):
        until(lambda: sender("ping", receiver.name) is True, f"{network}: {sender.name} gets no answer")
        for verb in ["send"] if middle else ["send", "file"]:
            if (result := sender(verb, receiver.name)) is not True:
                sys.exit(f"FAIL {network}: {verb} of {sender.name}: {result}")
        expected = sorted(WAYS + ([] if middle else ["file"]))
        until(lambda: receiver("received") == expected, lambda: f"{network}: {receiver.name} has {receiver('received')}")
    print(f"ok   {network}", flush=True)
    for peer in ends + others:
        peer.process.communicate()


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        built = {name: build(binaries, f"{directory}/{name}", "TransportDriver.cs") for name, binaries in zip(("old", "new"), sys.argv[1:])}
        old_hub = start_hub(sys.argv[1])

        def start_peer(version: str, name: str, network: str, links: str) -> Peer:
            return Peer(name, built[version] + [old_hub, name, network, links, f"{directory}/{network}-{name}"])

        play(start_peer, "old", None, "new")
        play(start_peer, "new", "old", "new")
        play(start_peer, "old", "new", "new")
    finally:
        stop_all()
