#!/usr/bin/env python3
"""A service in fallback, of this version and of the previous release, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/fallback.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: a job's message reaches the service, and no read in "global" waits for it.
"""
import itertools
import sys
import tempfile

from peers import Peer, build, start_hub, stop_all, until


def start(version: list[str], hub: str, name: str, network: str) -> Peer:
    return Peer(name, version + [hub, name, network, "webrtc", "fallback"])


def expect_read(resident: Peer, expected: str) -> None:
    if (found := resident("read", "settings")) != expected:
        sys.exit(f"FAIL the first read in 'global' gives '{found}' instead of '{expected}'")
    resident.process.communicate()


def play(new: list[str], other: list[str], hub: str) -> None:
    service = start(other, hub, "service", "fleet")
    until(lambda: service("network") == "global", "the service does not fall back")

    expect_read(start(new, hub, "first", "global"), ", Alone")
    keeper = start(other, hub, "keeper", "global")
    keeper("store", "settings", 5)
    until(lambda: keeper("links") > 0, "the keeper has no link")
    expect_read(start(new, hub, "second", "global"), "5, Compared")

    job = start(new, hub, "job", "fleet")
    job("publish", "", 7)
    job.process.communicate()
    until(lambda: service("received") == ["job:7"], "the service lacks the job's message")


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    binaries = dict(zip(("old", "new"), sys.argv[1:]))
    built = {name: build(path, f"{directory}/{name}", "MessagingDriver.cs") for name, path in binaries.items()}
    for service_version, hub_version in itertools.product(binaries, repeat=2):
        try:
            play(built["new"], built[service_version], start_hub(binaries[hub_version]))
        finally:
            stop_all()
        print(f"ok   {service_version} service, {hub_version} hub", flush=True)
