#!/usr/bin/env python3
"""Durable messages while real processes are killed with SIGKILL (docs/internals/test-suites.md).

    tests/Release/mixed-versions/crashes.py NEW [ROUNDS [SEED]]

NEW is a directory with a built pigeon.dll. Named messages, work and events each get 200 rounds, which kill the sender, the receiver or a custodian.
Exit 0: every accepted message is handled, named ones in order, only a killed receiver repeats one, and all queues end empty.
"""
import random
import sys
import tempfile
import time

from peers import build, expect, start_hub, stop_all, until
from queues import Member

BURST = 40


class Stream:
    """The numbers that a sender enqueues for a receiver, and the kills that interrupt them."""

    def __init__(self, sender: Member, receiver: Member, chance: random.Random) -> None:
        self.sender, self.receiver, self.chance = sender, receiver, chance
        self.total = self.kills = 0
        sender.expect("ask", receiver.name)

    def burst(self) -> None:
        self.total += BURST
        self.sender("stream", self.receiver.name, self.total)

    def kill_at(self, victim: Member, witness: Member, suffix: str) -> None:
        """Kills a member when a random part of the burst has passed."""
        target, deadline = self.total - self.chance.randrange(BURST), time.monotonic() + 20
        while len(set(witness.lines(suffix))) < target and time.monotonic() < deadline:
            time.sleep(0.001)
        time.sleep(self.chance.random() / 200)
        victim.kill()
        self.kills += 1

    def finish_burst(self) -> None:
        until(lambda: len(self.sender.lines("accepted")) == self.total, "the sender does not accept its messages")

    def burst_through_kill_of_sender(self) -> None:
        self.burst()
        self.kill_at(self.sender, self.sender, "accepted")
        self.sender.start()
        self.sender("stream", self.receiver.name, self.total)
        self.finish_burst()

    def burst_until_kill_of_receiver(self) -> None:
        self.burst()
        self.kill_at(self.receiver, self.receiver, "handled")
        self.finish_burst()

    def count_repeats(self) -> int:
        return len(self.receiver.lines("handled")) - self.total

    def report(self) -> None:
        print(f"ok   {self.receiver.name}: {self.kills} rounds, {self.total} messages, {self.count_repeats()} repeated", flush=True)


def expect_empty(*members: Member) -> None:
    for member in members:
        until(lambda: member("waiting") == 0, lambda: f"{member.name} still holds {member('waiting')} messages")


def play_named(rounds: int, chance: random.Random) -> None:
    everybody = sender, custodian, addressee = [Member(name, hub, "crashes", root, driver) for name in ("sender", "custodian", "addressee")]
    sender.expect("ask", custodian.name)
    stream, repeats = Stream(sender, addressee, chance), 0
    while stream.kills < rounds:
        stream.burst_through_kill_of_sender()
        addressee.expect_handled(stream.total, repeats)

        stream.burst_until_kill_of_receiver()
        repeats += 1
        sender.expect("copies")

        # The sender is away while the addressee returns, so only the custodian can deliver these.
        stream.burst()
        stream.kill_at(custodian, sender, "accepted")
        custodian.start()
        stream.finish_burst()
        sender.expect("copies")
        stream.kill_at(sender, sender, "accepted")
        addressee.start()
        addressee.expect_handled(stream.total, repeats)
        sender.start()
        stream.report()
    expect_empty(*everybody)
    addressee.expect_handled(stream.total, repeats)
    for member in everybody:
        member.kill()


def play_work(receiver_name: str, rounds: int, chance: random.Random) -> None:
    everybody = sender, receiver = [Member(name, hub, f"{receiver_name}s", root, driver) for name in ("sender", receiver_name)]
    stream = Stream(sender, receiver, chance)

    def expect_handled() -> None:
        expect_empty(sender)
        numbers = sorted(int(line.split()[0]) for line in set(receiver.lines("handled")))
        expect("the handled numbers, each with one id", numbers, [*range(stream.total)])

    while stream.kills < rounds:
        repeats = stream.count_repeats()
        stream.burst_through_kill_of_sender()
        expect_handled()
        expect("the repetitions after a kill of the sender", stream.count_repeats(), repeats)

        stream.burst_until_kill_of_receiver()
        receiver.start()
        expect_handled()
        stream.report()
    expect_empty(*everybody)
    for member in everybody:
        member.kill()


if len(sys.argv) < 2:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as root:
    try:
        driver, hub = build(sys.argv[1], f"{root}/bin", "QueueDriver.cs"), start_hub(sys.argv[1])
        kills, seeded = int((sys.argv[2:] or [200])[0]), random.Random(int((sys.argv[3:] or [1])[0]))
        play_work("worker", kills, seeded)
        play_work("subscriber", kills, seeded)
        play_named(kills, seeded)
        print("ok   all queues are empty", flush=True)
    finally:
        stop_all()
