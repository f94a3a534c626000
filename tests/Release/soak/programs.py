"""The hub and the peers: `pigeon` processes that are driven through --json, and whose exits and logs are checked."""
import asyncio
import itertools
import json
import os
import signal
from asyncio.subprocess import PIPE
from collections.abc import Callable
from typing import Any

from internet import Site
from verdict import HANG_GUARD, fail, fail_unless_expected, stamped

TOOL = "tool"  # the run's copy of the build
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")} | {
    # Otherwise resident memory follows the allocation budget, which depends on the processor's cache, and would hide a leak.
    "DOTNET_GCgen0size": "400000",
    # Otherwise garbage collects in the older generations for longer than a run lasts, and looks like a leak.
    "DOTNET_GCgen1MaxSize": "100000",
    "DOTNET_GCConserveMemory": "7",
    # Optimizing takes most of the CPU time of a process with so little traffic, and adds to its memory for many minutes.
    "DOTNET_TC_CallCounting": "0",
}


class Refused(Exception):
    """A command has failed. The code is "exited" if the process ended before it replied."""

    def __init__(self, code: str, message: str = "") -> None:
        super().__init__(f"{code}: {message}")
        self.code = code


class Program:
    """The process that currently runs at a site."""

    def __init__(self, site: Site) -> None:
        self.site, self.name = site, site.name
        self.on_event: Callable[[dict[str, Any]], None] = lambda event: None
        self.lock = asyncio.Lock()  # held during a restart
        self.runs = 0
        self.is_running = False
        self.ids = itertools.count()
        self.replies: dict[int, asyncio.Future[Any]] = {}

    def log(self, line: str) -> None:
        with open(f"{self.name}.log", "a", encoding="utf-8") as file:
            print(stamped(line), file=file)

    async def start(self, *arguments: str) -> None:
        self.runs += 1
        self.log(f"starts {' '.join(arguments)}")
        self.process = await asyncio.create_subprocess_exec(
            "setpriv", "--pdeathsig", "KILL", "ip", "netns", "exec", self.name, "dotnet", f"{TOOL}/pigeon.dll", *arguments, "--json",
            stdin=PIPE, stdout=PIPE, stderr=PIPE, env=ENVIRONMENT, limit=1 << 24,
            # Like a service. Linux shares a busy CPU among sessions, and the whole fleet would starve on the share of one.
            start_new_session=True)
        self.expected_exit: int | None = None
        ready = asyncio.get_running_loop().create_future()
        self.ended = asyncio.create_task(self.watch(ready))
        await asyncio.wait([ready, self.ended], timeout=HANG_GUARD, return_when=asyncio.FIRST_COMPLETED)
        if not ready.done():
            raise RuntimeError(f"{self.name} did not start")

    async def stop(self, by: signal.Signals) -> None:
        self.is_running = False
        self.expected_exit = -by if by == signal.SIGKILL else 128 + by
        self.log(f"gets {by.name}")
        if self.process.returncode is None:
            self.process.send_signal(by)
        if not (await asyncio.wait([self.ended], timeout=HANG_GUARD))[0]:
            raise RuntimeError(f"{self.name} did not exit after {by.name}")

    async def __call__(self, command: str, **fields: Any) -> Any:
        # A stopping peer still waits for the answers to its running requests.
        if not self.is_running and (command != "answer" or self.ended.done()):
            raise Refused("exited")
        assert self.process.stdin
        number = next(self.ids)
        reply = self.replies[number] = asyncio.get_running_loop().create_future()
        self.log(line := json.dumps({"id": number, "cmd": command} | fields))
        if not self.process.stdin.is_closing():
            self.process.stdin.write(f"{line}\n".encode())
        if not (await asyncio.wait([reply], timeout=HANG_GUARD))[0]:
            raise Refused("no_reply", line)
        if not reply.result()["ok"]:
            raise Refused(reply.result()["error"]["code"], reply.result()["error"].get("message", ""))
        return reply.result().get("result")

    async def watch(self, ready: asyncio.Future[None]) -> None:
        await asyncio.gather(self.read_events(ready), self.read_errors())
        if (code := await self.process.wait()) != self.expected_exit:
            fail(f"{self.name} has exited with code {code}")
        self.is_running = False
        while self.replies:
            self.replies.popitem()[1].set_result({"ok": False, "error": {"code": "exited"}})

    async def read_events(self, ready: asyncio.Future[None]) -> None:
        assert self.process.stdout
        # A kill can cut the last line short.
        while (line := await self.process.stdout.readline()).endswith(b"\n"):
            self.log(line.decode().rstrip())
            event = json.loads(line)
            if event["event"] == "ready":
                self.is_running = True
                ready.set_result(None)
            elif event["event"] == "reply":
                self.replies.pop(event["id"]).set_result(event)
            elif event["event"] == "error":
                fail_unless_expected(f"{self.name} reports {event['code']}: {event['message']}")
            else:
                self.on_event(event)

    async def read_errors(self) -> None:
        assert self.process.stderr
        async for data in self.process.stderr:
            self.log(line := data.decode().rstrip())
            fail_unless_expected(f"{self.name} logs {line}")
