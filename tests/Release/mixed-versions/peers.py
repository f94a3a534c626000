"""Builds and runs the processes of a mixed-version test."""
import atexit
import glob
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

HANG_GUARD = 120
PADDING = "." * 20_000  # so that a value which is sent again and again shows in the traffic

processes: list[subprocess.Popen[str]] = []


@atexit.register
def stop_all() -> None:
    while processes:
        processes.pop().kill()


def until(is_so: Callable[[], bool], what: str | Callable[[], str]) -> None:
    deadline = time.monotonic() + HANG_GUARD
    while not is_so():
        if time.monotonic() > deadline:
            sys.exit(f"FAIL {what if isinstance(what, str) else what()}")
        time.sleep(0.2)


def expect_quiet(*group: "Peer") -> None:
    quiet_windows = 0
    for _ in range(10):
        before = [peer("traffic")["bytes"] for peer in group]
        time.sleep(2)
        grown = [peer("traffic")["bytes"] - earlier for peer, earlier in zip(group, before)]
        quiet_windows = quiet_windows + 1 if max(grown) < len(PADDING) else 0
        if quiet_windows == 4:
            print("ok   no value is transferred any more", flush=True)
            return
    sys.exit(f"FAIL values are still transferred: {grown} bytes in 2 s")


def start_hub(binaries: str, port: int = 0) -> str:
    """Starts a version's hub, and returns its URL."""
    processes.append(server := subprocess.Popen(
        ["dotnet", f"{binaries}/pigeon.dll", "hub", "--listen", f"http://127.0.0.1:{port}", "--json"], stdout=subprocess.PIPE, text=True))
    return "ws://" + next(found.group() for line in server.stdout or [] if (found := re.search(r"127\.0\.0\.1:\d+", line)))


def build(binaries: str, into: str, driver: str, host: str = "pigeon") -> list[str]:
    """Compiles a driver beside a version's libraries, and returns the command that runs it with the dependencies of the program `host`."""
    shutil.copytree(binaries, into)
    root = os.path.dirname(os.path.realpath(shutil.which("dotnet") or "dotnet"))
    references = glob.glob(f"{root}/packs/Microsoft.*.App.Ref/11.*/ref/net11.0/*.dll") + glob.glob(f"{into}/PeerPigeon.*.dll")
    references += glob.glob(f"{into}/Microsoft.EntityFrameworkCore*.dll")
    references += [path for name in ("Akka", "Akka.Hosting", "Newtonsoft.Json") for path in glob.glob(f"{into}/{name}.dll")]
    with open(f"{into}/Usings.cs", "w", encoding="utf-8") as usings:
        for name in ("System", "System.Linq", "System.Threading.Tasks", "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting"):
            usings.write(f"global using {name};\n")
    subprocess.run(
        ["dotnet", max(glob.glob(f"{root}/sdk/11.*/Roslyn/bincore/csc.dll")), "-nologo", "-nullable", "-warnaserror", "-nowarn:1701,1702",
         f"-out:{into}/driver.dll", f"{into}/Usings.cs", os.path.join(os.path.dirname(os.path.abspath(__file__)), driver)]
        + [f"-r:{reference}" for reference in references], check=True)
    return ["dotnet", "exec", "--runtimeconfig", f"{into}/{host}.runtimeconfig.json", "--depsfile", f"{into}/{host}.deps.json", f"{into}/driver.dll"]


def fake_clock(clock: str) -> dict[str, str]:
    library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
    return {"LD_PRELOAD": library, "FAKETIME": clock, "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}


class Peer:
    def __init__(self, name: str, command: list[str], clock: str | None = None) -> None:
        self.name = name
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=os.environ | (fake_clock(clock) if clock else {}))
        processes.append(self.process)

    def __call__(self, verb: str, name: str = "", value: Any = 0) -> Any:
        assert self.process.stdin and self.process.stdout
        print(json.dumps([verb, name, f"{value}{PADDING}" if isinstance(value, str) else value]), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())


class JsonPeer:
    """`pigeon join --json`"""

    def __init__(self, binaries: str, *arguments: str) -> None:
        self.ids, self.replies, self.events = itertools.count(), {}, []
        self.process = subprocess.Popen(
            ["dotnet", f"{binaries}/pigeon.dll", "join", *arguments, "--json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, text=True)
        processes.append(self.process)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for event in (json.loads(line) for line in self.process.stdout if line.endswith("\n")):
            if event["event"] == "reply":
                self.replies[event["id"]] = event
            else:
                self.events.append(event)

    def send(self, cmd: str, **fields: Any) -> int:
        print(json.dumps({"id": (number := next(self.ids)), "cmd": cmd} | fields), file=self.process.stdin, flush=True)
        return number

    def result(self, number: int) -> Any:
        until(lambda: number in self.replies, f"command {number} is not answered")
        return self.replies[number].get("result") if self.replies[number]["ok"] else sys.exit(f"FAIL {self.replies[number]}")

    def __call__(self, cmd: str, **fields: Any) -> Any:
        return self.result(self.send(cmd, **fields))

    def enqueue(self, topic: str, content: Any, **fields: Any) -> str:
        lifetime = {} if "noExpiry" in fields else {"expiresInSeconds": 3600}
        return self("enqueue", topic=topic, content=content, **lifetime | fields)["messageId"]

    def received(self, topic: str, kind: str = "message") -> list[Any]:
        return [event for event in self.events if event["event"] == kind and event.get("topic") == topic]

    def wait_for(self, kind: str, **fields: Any) -> Any:
        def find() -> Any:
            return next((event for event in self.events if event["event"] == kind and fields.items() <= event.items()), None)

        until(lambda: find() is not None, f"no event {kind} with {fields}")
        return find()

    def expect_received(self, topic: str, expected: list[Any]) -> None:
        until(lambda: len(self.received(topic)) >= len(expected), lambda: f"{topic}: {len(self.received(topic))} of {len(expected)} arrived")
        expect(topic, [event["content"] for event in self.received(topic)], expected)

    def expect_state(self, message: str, state: str) -> None:
        until(lambda: self("queueGet", messageId=message)["state"] == state, lambda: f"not {state}: {self('queueGet', messageId=message)}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def expect(what: str, actual: Any, expected: Any) -> None:
    if actual != expected:
        sys.exit(f"FAIL {what}: {actual} instead of {expected}")
