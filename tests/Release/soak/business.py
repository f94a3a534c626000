"""The application of the offices and shops: its traffic, and the checks of what arrives."""
import asyncio
import itertools
import random
import re
from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

from programs import Program, Refused
from verdict import expected, fail, fail_unless_expected, note, until

DAY, SHORT_LIFETIME = 86_400, 15
PADDING = "." * 200
DOCUMENTS_PER_MEMBER = 3

# What a request can meet while the other end, or the line to it, is down.
UNREACHABLE = {"no_handler", "not_connected", "outcome_unknown", "unknown_peer", "peer_unreachable"}


@dataclass
class Durable:
    """A sale or a command."""
    sender: Program
    to: Program | None  # None: work for any office
    lifetime: int
    is_refused: bool
    is_forbidden: bool = False  # its sender is removed before it can leave
    id: str | None = None  # set when the sender acknowledges it
    deliveries: list[tuple[str, int, str]] = field(default_factory=list)  # the receiver, its run and the message's id
    answers: set[str] = field(default_factory=set)


class Business:
    def __init__(self, offices: list[Program], shops: list[Program], tasks: asyncio.TaskGroup, seed: int) -> None:
        self.offices, self.shops, self.tasks, self.seed = offices, shops, tasks, seed
        self.numbers = itertools.count()
        self.durables: dict[int, Durable] = {}
        self.receipts: dict[str, list[bool]] = defaultdict(list)
        self.removed: set[str] = set()
        self.requests_run: set[int] = set()
        self.latest: dict[tuple[str, str, str], int] = defaultdict(lambda: -1)  # by topic, sender and receiver
        # The values that a document may have: the last acknowledged write, and later ones that a restart has interrupted.
        self.written: dict[str, set[int | None]] = {}
        self.totals: Counter[str] = Counter()
        self.loops: dict[Program, list[asyncio.Task[None]]] = {}
        for member in offices + shops:
            member.on_event = lambda event, member=member: self.receive(member, event)  # type: ignore[misc]

    def partners(self, member: Program) -> list[Program]:
        return self.shops if member in self.offices else self.offices

    async def listen(self, member: Program) -> None:
        await member("serve", topic="echo")
        await member("serve", topic="sales" if member in self.offices else "commands")
        await member("subscribe", topic="news." + ("shops" if member in self.offices else "offices"))

    def open(self, member: Program) -> None:
        async def repeat(seconds: float, action: Callable[[Program, random.Random], Awaitable[object]]) -> None:
            chance = random.Random(f"{self.seed} {member.name} {action.__name__}")
            while member in self.loops:
                try:
                    await action(member, chance)
                except Refused as refused:
                    if refused.code != "exited":
                        fail_unless_expected(f"{member.name} cannot {action.__name__}: {refused}")
                await asyncio.sleep(chance.uniform(0.5, 1.5) * seconds)

        actions = ((4, self.enqueue), (5, self.request), (5, self.publish), (20, self.write))
        self.loops[member] = [self.tasks.create_task(repeat(*action)) for action in actions]

    async def close(self, member: Program) -> None:
        await asyncio.wait(self.loops.pop(member))

    async def enqueue(self, member: Program, chance: random.Random) -> Durable:
        to, kind = chance.choice(self.partners(member)), chance.randrange(8)
        is_sale = member in self.shops
        is_work = is_sale and kind < 2
        return await self.send(Durable(
            member, None if is_work else to, SHORT_LIFETIME if not is_sale and kind == 0 else DAY, is_refused=not is_sale and kind == 1))

    async def send(self, message: Durable) -> Durable:
        self.durables[number := next(self.numbers)] = message
        reply = await message.sender("enqueue", topic="sales" if message.sender in self.shops else "commands", content=[number, PADDING],
                                     expiresInSeconds=message.lifetime, **({"to": message.to.name} if message.to else {"tag": "role=office"}))
        message.id = reply["messageId"]
        if message.lifetime == SHORT_LIFETIME:
            # A custodian reports the expiry in place of a sender that a fault has taken offline.
            expected.add(rf"logs warning \w+: Durable message {message.id} failed: its copy here has expired")
        return message

    async def request(self, member: Program, chance: random.Random) -> None:
        self.totals["requests failed" if await self.ask(member, chance.choice(self.partners(member))) else "requests answered"] += 1

    async def ask(self, member: Program, to: Program) -> str | None:
        """Returns why a request had no answer."""
        number = next(self.numbers)
        try:
            if (reply := await member("ask", topic="echo", content=[number, PADDING], to=to.name))["content"] != [number, to.name]:
                fail(f"{member.name} got {reply} for request {number} to {to.name}")
            return None
        except Refused as refused:
            if refused.code not in UNREACHABLE | {"exited"}:
                fail_unless_expected(f"{member.name} cannot ask {to.name}: {refused}")
            return f"{member.name} gets no answer from {to.name}: {refused}"

    async def publish(self, member: Program, _: object = None) -> None:
        topic = "news." + ("offices" if member in self.offices else "shops")
        await member("publish", topic=topic, content=[next(self.numbers), f"{member.name} in run {member.runs}", PADDING])

    async def write(self, member: Program, chance: random.Random) -> None:
        """Changes a document that only this member writes, and one that all write."""
        name, value = f"{member.name}/{chance.randrange(DOCUMENTS_PER_MEMBER)}", next(self.numbers) if chance.randrange(4) else None
        self.written.setdefault(name, {None}).add(value)
        await (member("storeDelete", name=name, space="shared") if value is None else member("storePut", name=name, value=value, space="shared"))
        self.written[name] = {value}
        self.written.setdefault("contended", set()).add(value := next(self.numbers))
        await member("storePut", name="contended", value=value, space="shared")
        self.totals["document writes"] += 2

    def receive(self, member: Program, event: dict[str, Any]) -> None:
        if event["event"] == "receipt":
            self.receipts[event["messageId"]].append(event["ok"])
        elif event["event"] == "message":
            self.totals["topic messages received"] += 1
            self.expect_order("news", event["content"][1], member, event["content"][0])
        elif event["event"] == "request":
            number = event["content"][0]
            answer = {"content": [number, member.name]}
            if event["topic"] != "echo":
                answer = self.handle(member, number, event["messageId"])
            elif number in self.requests_run:
                fail(f"request {number} ran twice")
            self.requests_run.add(number)
            self.tasks.create_task(self.answer(member, event["requestId"], answer))

    def handle(self, member: Program, number: int, message_id: str) -> dict[str, Any]:
        message = self.durables[number]
        if message.is_forbidden or message.to not in (None, member):
            fail(f"{member.name} must not get message {number} of {message.sender.name}")
        elif message.to and (member.name, member.runs, message_id) in message.deliveries:
            fail(f"{member.name} got message {number} again without a restart")
        elif message.to and not message.deliveries:
            self.expect_order("durable", message.sender.name, member, number)
        message.deliveries.append((member.name, member.runs, message_id))
        message.answers.add("rejected" if message.is_refused else "handled")
        return {"reject": "refused"} if message.is_refused else {"content": True}

    def expect_order(self, kind: str, sender: str, receiver: Program, number: int) -> None:
        if number <= (latest := self.latest[kind, sender, receiver.name]):
            fail(f"{receiver.name} got {kind} message {number} of {sender} after {latest}")
        self.latest[kind, sender, receiver.name] = max(number, latest)

    @staticmethod
    async def answer(member: Program, request: object, answer: dict[str, Any]) -> None:
        try:
            await member("answer", requestId=request, **answer)
        except Refused as refused:
            if refused.code not in ("exited", "not_found"):  # not_found: the caller has given up
                fail(f"{member.name} cannot answer: {refused}")

    async def expect_served(self, member: Program) -> None:
        """Waits until a member has had an answer from each of two partners."""
        await asyncio.gather(*(until(lambda to=to: self.ask(member, to)) for to in self.partners(member)[:2]))  # type: ignore[misc]

    async def expect_sales(self, shops: list[Program]) -> None:
        async def find_missing() -> str | None:
            missing = [number for number, sale in self.durables.items() if sale.sender in shops and sale.id and not sale.deliveries]
            return f"{len(missing)} acknowledged sales have not arrived: {missing[:10]}" if missing else None

        await until(find_missing)

    async def expect_settled(self) -> None:
        """The checks at the end, when the traffic has stopped and all members run."""
        await self.expect_sales(self.shops)
        await asyncio.gather(*(until(lambda one=one: self.find_waiting(one)) for one in self.offices + self.shops))  # type: ignore[misc]
        await until(self.find_divergence)
        messages = list(self.durables.items())
        for start in range(0, len(messages), 100):
            await asyncio.gather(*itertools.starmap(self.expect_one_outcome, messages[start:start + 100]))
        await asyncio.gather(*map(self.expect_copies_of_dead_letters_only, self.offices + self.shops))
        first = next(self.numbers)
        await until(lambda: self.find_deaf(first))
        note(", ".join(f"{count} {what}" for what, count in sorted(self.totals.items())))

    async def expect_copies_of_dead_letters_only(self, member: Program) -> None:
        """Custodians keep the messages for a removed shop until they expire, because it may get a successor."""
        copies = sum(depth["waiting"] for depth in (await member("queueUsage"))["custody"])
        if copies > (dead := self.totals["commands dead"]):
            fail(f"{member.name} holds {copies} copies, but only {dead} commands are dead letters")

    async def find_waiting(self, member: Program) -> str | None:
        usage = await member("queueUsage")
        usage["custody"] = [depth for depth in usage["custody"] if depth["member"] not in self.removed]
        waiting = {kind: depths for kind in ("outgoing", "incoming", "custody") if (depths := [one for one in usage[kind] if one["waiting"]])}
        return f"{member.name} still holds {left}" if (left := waiting or usage["held"]) else None

    async def expect_one_outcome(self, number: int, message: Durable) -> None:
        if len({message.id, *(delivery[2] for delivery in message.deliveries)} - {None}) > 1:
            fail(f"message {number} has several ids: {message.id}, {message.deliveries}")
        if not message.id or message.sender not in self.offices + self.shops:
            return
        try:
            state = (await message.sender("queueGet", messageId=message.id))["state"]
        except Refused as refused:
            # The oldest messages of a long run are not listed.
            state = known[1].lower() if (known := re.search(r"its last state was (\w+)", str(refused))) else refused.code
        possible = message.answers | ({"expired"} if message.lifetime == SHORT_LIFETIME else set())
        if message.to and message.to not in self.offices + self.shops:
            possible |= {"dead"}
        receipts = self.receipts[message.id]
        # Only a late receipt may change an outcome, and only to "handled".
        if state not in possible or len(receipts) > 1 or (True in receipts and state != "handled"):
            fail(f"message {number} ({message.id}) of {message.sender.name} is {state} with receipts {receipts}; "
                 f"its receiver answered {message.answers}")
        self.totals[f"{'sales' if message.sender in self.shops else 'commands'} {state}"] += 1

    async def find_divergence(self) -> str | None:
        for name, possible in self.written.items():
            documents = {member.name: await member("storeGet", name=name, space="shared") for member in self.offices + self.shops}
            seen = {member: (document["value"], document["version"]) if document else (None, None) for member, document in documents.items()}
            if len(set(seen.values())) > 1 or seen[self.offices[0].name][0] not in possible:
                return f"the members read {name} as {seen}; its last writes were {sorted(possible, key=lambda value: value or 0)[-3:]}"
        return None

    async def find_deaf(self, first: int) -> str | None:
        members = self.offices + self.shops
        for member in members:
            await self.publish(member)
        fresh = Counter(receiver for (kind, _, receiver), number in self.latest.items() if kind == "news" and number > first)
        deaf = [member.name for member in members if fresh[member.name] != len(self.partners(member))]
        return f"{deaf} do not receive the topic messages of all publishers" if deaf else None
