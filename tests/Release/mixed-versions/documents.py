#!/usr/bin/env python3
"""Documents in a network shared with the previous release, as real processes on loopback (docs/internals/test-suites.md).

    tests/Release/mixed-versions/documents.py OLD NEW [SEED [ROUNDS]]

OLD and NEW are directories with a built pigeon.dll. It needs libfaketime. Exit 0: all members agree, and then transfer no more.
"""
import random
import sys
import tempfile
import time
from typing import Any

from peers import HANG_GUARD, PADDING, Peer, build, expect_quiet, start_hub, stop_all

AHEAD = "+320"  # seconds; more than the five minutes by which clocks may differ


def meet(*group: Peer, step: str, expected: dict[str, Any] | None = None) -> None:
    """Connects these alone, and waits until they have agreed for some comparisons."""
    for peer in everybody:
        if peer not in group:
            peer("disconnect")
    for peer in group:
        peer("connect")
    began, agreed = time.monotonic(), time.monotonic()
    while time.monotonic() - agreed < 4:
        time.sleep(0.5)
        reads = [peer("read") for peer in group]
        if any(read != reads[0] or "refused" in read for read in reads) or any(reads[0].get(name) != value for name, value in (expected or {}).items()):
            agreed = time.monotonic()
        if agreed - began > HANG_GUARD:
            sys.exit(f"FAIL {step}: expected {expected}\n" + "\n".join(f"{peer.name}: {read}" for peer, read in zip(group, reads)))
    print(f"ok   {step}", flush=True)


def act(peer: Peer, chance: random.Random, number: int) -> None:
    verb = chance.choice(["put", "put", "create", "delete", "publish", "unpublish", "field", "unfield", "add", "remove", "count", "clear"])
    name = chance.choice(["map", "set", "counter"]) if verb == "clear" else chance.choice("ab")
    value = number if verb == "count" else f"{number}{PADDING * 4 if verb == 'put' and number % 5 == 0 else ''}"
    print(f"     {peer.name} {verb} {name} {number}", flush=True)
    peer("delete" if verb == "unpublish" else verb, f"own {name}" if verb.endswith("publish") else name, value)


def play(old: list[str], new: list[str], hub: str, root: str, seed: int, rounds: int) -> None:
    # Both have written with the old version, and have the same entries when one of them upgrades.
    everybody.extend(Peer(name, old + [hub, f"{root}/{name}"]) for name in ("old", "a"))
    middle, before = everybody
    before("put", "kept", "1"), before("put", "gone", "1"), before("count", "", 40), before("add", "pear"), middle("count", "", 2)
    meet(middle, before, step="two old members", expected={"counter": 42})
    before.process.communicate()
    everybody[1:] = [Peer(name, new + [hub, f"{root}/{name}"]) for name in ("a", "c")]
    a, c = everybody[1:]

    a("put", "kept", "2"), a("delete", "gone"), a("count", "", 1), a("put", "new", "1"), a("publish", "notice", "1"), a("field", "x", "1")
    through = {"kept": "2", "gone": None, "counter": 43, "new": "1", "map x": "1", "set": ["pear"]}
    meet(a, middle, step="an upgraded member and an old one", expected=through)
    meet(middle, c, step="a newcomer gets it all from the old member alone", expected=through)
    c("put", "new", "2"), c("remove", "pear"), c("unfield", "x"), middle("put", "kept", "3"), a("delete", "notice")
    back = {"kept": "3", "new": "2", "set": [], "map x": None, "counter": 43}
    meet(middle, c, step="the newcomer changes it", expected=back)
    meet(a, middle, step="and that comes back through the old member", expected=back)
    meet(a, middle, c, step="all three", expected=back)

    chance = random.Random(seed)
    for turn in range(rounds):
        for peer in everybody:
            peer("disconnect")
        for number in range(turn * 20, turn * 20 + 20):
            act(chance.choice(everybody), chance, number + 1)
        meet(a, middle, c, step=f"random round {turn}")

    for name, command in (("fast", new), ("fast-old", old)):
        everybody.append(fast := Peer(name, command + [hub, f"{root}/{name}"], AHEAD))
        meet(a, middle, c, fast, step=f"{name} joins")
        fast("put", "price", name), fast("count", "", 1)
        meet(a, middle, c, fast, step=f"{name} writes with a fast clock", expected={"price": name})
        a("put", "price", "corrected")
        meet(a, middle, c, fast, step="and is overwritten", expected={"price": "corrected"})
        expect_quiet(a, middle, c, fast)


everybody: list[Peer] = []
if len(sys.argv) < 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        commands = [build(binaries, f"{directory}/bin{index}", "Driver.cs") for index, binaries in enumerate(sys.argv[1:3])]
        play(*commands, start_hub(sys.argv[2]), directory, int((sys.argv[3:] or [1])[0]), int((sys.argv[4:] or [6])[0]))
    finally:
        stop_all()
