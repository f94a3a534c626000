#!/usr/bin/env python3
"""Durable messages while real processes are killed with SIGKILL (docs/internals/test-suites.md).

    tests/Release/mixed-versions/crashes.py NEW [ROUNDS [SEED]]

NEW is a directory with a built pigeon.dll. Each of the 200 rounds kills the sender, the custodian or the addressee.
Exit 0: every accepted message is handled in order, only a killed addressee repeats one, and all queues end empty.
"""
import random
import sys
import tempfile
import time

from peers import build, start_hub, stop_all, until
from queues import Member

BURST = 40


def play(driver: list[str], hub: str, root: str, rounds: int, chance: random.Random) -> None:
    everybody = sender, custodian, addressee = [Member(name, hub, "crashes", root, driver) for name in ("sender", "custodian", "addressee")]
    for member in (custodian, addressee):
        sender.expect("ask", member.name)
    total = kills = repeats = 0

    def burst() -> None:
        nonlocal total
        total += BURST
        sender("stream", addressee.name, total)

    def kill_at(victim: Member, witness: Member, suffix: str) -> None:
        """Kills a member when a random part of the burst has passed."""
        nonlocal kills
        target, deadline = total - chance.randrange(BURST), time.monotonic() + 20
        while len(witness.lines(suffix)) < target and time.monotonic() < deadline:
            time.sleep(0.001)
        time.sleep(chance.random() / 200)
        victim.kill()
        kills += 1

    def finish_burst() -> None:
        until(lambda: len(sender.lines("accepted")) == total, "the sender does not accept its messages")

    while kills < rounds:
        burst()
        kill_at(sender, sender, "accepted")
        sender.start()
        sender("stream", addressee.name, total)
        finish_burst()
        addressee.expect_handled(total, repeats)

        burst()
        kill_at(addressee, addressee, "handled")
        repeats += 1
        finish_burst()
        sender.expect("copies")

        # The sender is away while the addressee returns, so only the custodian can deliver these.
        burst()
        kill_at(custodian, sender, "accepted")
        custodian.start()
        finish_burst()
        sender.expect("copies")
        kill_at(sender, sender, "accepted")
        addressee.start()
        addressee.expect_handled(total, repeats)
        sender.start()
        print(f"ok   {kills} rounds, {total} messages, {len(addressee.lines('handled')) - total} repeated", flush=True)
    for member in everybody:
        until(lambda: member("waiting") == 0, lambda: f"{member.name} still holds {member('waiting')} messages")
    addressee.expect_handled(total, repeats)
    print("ok   all queues are empty", flush=True)


if len(sys.argv) < 2:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        play(build(sys.argv[1], f"{directory}/bin", "QueueDriver.cs"), start_hub(sys.argv[1]), directory,
             int((sys.argv[2:] or [200])[0]), random.Random(int((sys.argv[3:] or [1])[0])))
    finally:
        stop_all()
