#!/usr/bin/env python3
"""Runs a fleet of real processes behind NATs under traffic and faults, and watches their resources (docs/internals/soak-lab.md).

TOOL is a directory with a built pigeon.dll. Exit 0: every check has passed.
"""
import argparse
import asyncio
import os
import random
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from signal import SIGKILL, SIGTERM

import resources
from business import Business
from internet import Site
from programs import TOOL, Program
from verdict import elapsed, expected, note, until, violations

# Name, router, kbit/s, one-way delay in ms, and loss.
HUB = ("hub", None, 100_000, 2)
OFFICES = [("office-1", "home", 20_000, 5), ("office-2", "symmetric", 20_000, 10)]
SHOPS = [("shop-1", "symmetric", 512, 60, 0.01), ("shop-2", "home", 2_000, 15), ("shop-3", "home", 256, 150, 0.02),
         ("shop-4", "no-udp", 1_000, 25, 0.005), ("shop-5", "no-udp", 256, 40), ("shop-6", "home", 512, 30, 0.01)]

EXPECTED_ALWAYS = {
    r"reports (hub|peer)_unreachable",
    r"logs warning \w+: Found .* but cannot reach it",
    r"logs warning \w+: (Topic messages for .* were dropped|The subscription to .* skipped messages)",
    # The shops keep addressing the tag that they used before the network had roles.
    r"logs warning \w+: Work for the tag role=office can be taken by any member",
    # Commands that are refused or expire on purpose.
    r"logs warning \w+: Durable message .* failed: .*(: refused$|rejected the message$|before its expiry)",
    # Their office can be out of reach for over a minute. The final check requires that it has confirmed them all.
    r"logs warning \w+: An operator is needed: \d+ durable messages from \S+ have failed here, and their sender has not confirmed",
}
# While some members have moved to the managed network and others have not.
EXPECTED_IN_ADOPTION = {
    r"logs warning \w+: (Not a member: waiting|Denied: peer \w+ (is not a member|was refused a link: it uses the former key file))",
    r"logs warning \w+: Data in the private network .* was encrypted with a key that this peer does not have",
    r"cannot \w+: not_connected: waiting for",
    r"cannot enqueue: unknown_peer: the roster of",
}


class Fleet:
    def __init__(self, tasks: asyncio.TaskGroup, seed: int, seconds: float) -> None:
        self.tasks, self.seed, self.seconds = tasks, seed, seconds
        self.chance = random.Random(seed)
        self.hub = Program(Site(*HUB))
        self.offices, self.shops = ([Program(Site(*site)) for site in group] for group in (OFFICES, SHOPS))
        self.business = Business(self.offices, self.shops, tasks, seed)
        self.url = f"ws://{self.hub.site.address}:80"
        self.membership = {member: [self.url, "--network", "chain", "--name", member.name, "--network-key-file", "network.key"]
                           for member in self.offices + self.shops}
        self.watched: dict[Program, asyncio.Task[None]] = {}
        self.troubled: dict[Program, tuple[asyncio.Task[None], asyncio.Event]] = {}
        self.faults: Counter[str] = Counter()
        self.ended = asyncio.Event()

    async def play(self) -> None:
        expected.update(EXPECTED_ALWAYS)
        everybody = [self.hub, *self.offices, *self.shops]
        with open("network.key", "wb") as key:
            subprocess.run(["dotnet", f"{TOOL}/pigeon.dll", "key", "new"], stdout=key, check=True)
        for program in everybody:
            await self.start(program)
        # A member can enqueue only for one that it has seen.
        await asyncio.gather(*(until(lambda one=one, to=to: self.business.ask(one, to))  # type: ignore[misc]
                               for one in everybody[1:] for to in self.business.partners(one)))
        note("the fleet runs")
        for member in everybody[1:]:
            self.business.open(member)
        for program in everybody:
            calm = asyncio.Event()
            self.troubled[program] = self.tasks.create_task(self.trouble(program, calm)), calm

        await self.wait_for(0.15)
        await self.adopt()
        await self.wait_for(0.4)
        for program in self.offices[0], self.shops[0]:
            await self.watch(program)
        await self.wait_for(0.5)
        await self.watch(self.hub)
        await self.wait_for(0.55)
        await self.remove(self.shops[-1])
        await self.wait_for(1)

        self.ended.set()
        await asyncio.gather(*self.watched.values(), *map(self.calm, list(self.troubled)))
        await asyncio.gather(*map(self.business.close, self.offices + self.shops))
        note(", ".join(f"{count} × {what}" for what, count in sorted(self.faults.items())))
        await self.business.expect_settled()
        await asyncio.gather(*(program.stop(SIGTERM) for program in everybody))

    async def wait_for(self, share: float) -> None:
        await asyncio.sleep(share * self.seconds - elapsed())

    async def start(self, program: Program) -> None:
        if program is self.hub:
            return await program.start("hub", "--listen", "http://0.0.0.0:80")
        arguments = ["join", *self.membership[program], "--state", program.name]
        if program in self.offices:
            arguments += ["--tag", "role=office", "--node-type", "server"]
        else:
            arguments += ["--node-type", "leaf"]
        await program.start(*arguments)
        await self.business.listen(program)

    async def adopt(self) -> None:
        """Turns the private network into a managed one, as the manual describes."""
        admin, *others = self.offices + self.shops
        expected.update(EXPECTED_IN_ADOPTION)
        async with admin.lock:
            note(f"{admin.name}: adopts the network")
            await admin.stop(SIGTERM)
            await asyncio.to_thread(
                subprocess.run, ["dotnet", f"{TOOL}/pigeon.dll", "init", self.url, "--network", "chain", "--name", admin.name, "--state", admin.name,
                                 "--from-key", "network.key"], capture_output=True, check=True)
            self.membership[admin] = []
            await self.start(admin)
            for member in others:
                invited = await admin("invite", name=member.name, roles=[member.name.split("-")[0]])
                with open(f"{member.name}.invitation", "w", encoding="utf-8") as file:
                    file.write(invited["invitation"])
                async with member.lock:
                    await member.stop(SIGTERM)
                    self.membership[member] = ["--invitation-file", file.name]
                    await self.start(member)
        await asyncio.gather(*(self.expect_recovery(member, "adoption") for member in others))
        await asyncio.gather(*(until(lambda one=one: self.find_other_roster(one)) for one in others))  # type: ignore[misc]
        expected.difference_update(EXPECTED_IN_ADOPTION)

    async def find_other_roster(self, member: Program) -> str | None:
        async with member.lock:
            names = {one["name"] for one in (await member("roster"))["members"]}
        return None if names == {one.name for one in self.offices + self.shops} else f"the roster of {member.name} has {sorted(names)}"

    async def remove(self, shop: Program) -> None:
        """Removes a shop while its line is down. Nothing that it has sold meanwhile may arrive after it returns."""
        await asyncio.gather(self.calm(shop), self.business.close(shop))
        await self.business.expect_sales([shop])
        shop.site.outages += 1
        for _ in range(5):
            (await self.business.enqueue(shop, self.chance)).is_forbidden = True
        self.shops.remove(shop)
        self.business.removed.add(shop.name)
        note(f"{shop.name}: removal")
        expected.add(rf"{shop.name} logs warning \w+: Not a member: .*removed")
        expected.add(r"logs warning \w+: (Denied|Durable message .* failed): .*removed")
        await self.offices[0]("remove", member=shop.name)
        await asyncio.gather(*(until(lambda one=one: self.find_other_roster(one)) for one in self.offices + self.shops))  # type: ignore[misc]
        shop.site.outages -= 1

        async def find_uninformed() -> str | None:
            return None if (await shop("roster"))["admission"] == "removed" else f"{shop.name} does not know of its removal"

        await until(find_uninformed)
        note(f"{shop.name} knows of its removal")

    async def watch(self, program: Program) -> None:
        async with program.lock:
            self.watched[program] = self.tasks.create_task(resources.watch(program, self.ended))

    async def calm(self, program: Program) -> None:
        task, calm = self.troubled.pop(program)
        calm.set()
        await task

    async def trouble(self, program: Program, calm: asyncio.Event) -> None:
        """Injects one fault after another at a site, and expects it to recover from each."""
        chance, site = random.Random(f"{self.seed} {program.name}"), program.site
        faults = ["kill", "restart", "power failure", "outage"] + ([] if program is self.hub else ["new public address", "new local address"])
        while True:
            for fault in chance.sample(faults, len(faults)):
                # The hub and the offices affect everybody, so their faults are rarer and shorter.
                is_shop = program in self.shops
                pause = chance.uniform(40, 140) if is_shop else chance.uniform(60, 180)
                seconds = chance.uniform(2, 100 if is_shop else 45)
                try:
                    return await asyncio.wait_for(calm.wait(), pause) and None
                except TimeoutError:
                    pass
                if fault == "new public address":
                    self.announce(program, fault)
                    site.change_public_address()
                elif fault == "new local address":
                    self.announce(program, fault)
                    site.change_local_address()
                elif fault == "outage":
                    self.announce(program, fault, seconds)
                    site.outages += 1
                    await asyncio.sleep(seconds)
                    site.outages -= 1
                elif not await self.restart(program, fault, seconds / 3):
                    continue
                await self.expect_recovery(program, fault)

    async def restart(self, program: Program, fault: str, seconds: float) -> bool:
        async with program.lock:
            if program in self.watched:
                return False
            self.announce(program, fault, seconds)
            # After a power failure, no peer is told that the connections have ended.
            is_silent = fault == "power failure"
            program.site.outages += is_silent
            await program.stop(SIGTERM if fault == "restart" else SIGKILL)
            await asyncio.sleep(seconds)
            program.site.outages -= is_silent
            await self.start(program)
            return True

    def announce(self, program: Program, fault: str, seconds: float = 0) -> None:
        self.faults[f"hub {fault}" if program is self.hub else fault] += 1
        note(f"{program.name}: {fault}" + (f" for {seconds:.0f} s" if seconds else ""))

    async def expect_recovery(self, program: Program, fault: str) -> None:
        began = elapsed()
        await self.business.expect_served(self.shops[0] if program is self.hub else program)
        note(f"{program.name} has recovered {elapsed() - began:.0f} s after its {fault}")


async def main(seed: int, minutes: float) -> None:
    async with asyncio.TaskGroup() as tasks:
        await Fleet(tasks, seed, minutes * 60).play()


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("tool", metavar="TOOL")
parser.add_argument("--seed", type=int, default=1, help="chooses the faults and the traffic (default: 1)")
parser.add_argument("--minutes", type=float, default=25, help="how long faults are injected (default: 25)")
parser.add_argument("--keep", action="store_true", help="keep the logs and state directories of a run that passes")
options = parser.parse_args()
if not os.path.isfile(f"{options.tool}/pigeon.dll"):
    parser.error(f"{options.tool} has no pigeon.dll")
if os.geteuid() != 0:
    parser.error("network namespaces need root")

# With a private /run/netns, runs can overlap, and the namespaces vanish with the processes however a run ends.
if "PIGEON_SOAK_ISOLATED" not in os.environ:
    os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv], os.environ | {"PIGEON_SOAK_ISOLATED": "1"})
os.makedirs("/run/netns", exist_ok=True)
subprocess.run(["mount", "-t", "tmpfs", "none", "/run/netns"], check=True)

directory = tempfile.mkdtemp(prefix="pigeon-soak-")
shutil.copytree(options.tool, f"{directory}/{TOOL}")  # so that a build during the run changes nothing
os.chdir(directory)
note(f"seed {options.seed}; logs and state are in {directory}")
asyncio.run(main(options.seed, options.minutes))
note(f"FAILED with {len(violations)} violations" if violations else "passed")
if not violations and not options.keep:
    shutil.rmtree(directory)
sys.exit(1 if violations else 0)
