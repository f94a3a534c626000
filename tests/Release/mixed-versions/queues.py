"""Members that exchange durable messages through QueueDriver.cs."""
import itertools
import os
import sys
from typing import Any

from peers import Peer, until

# These processes live for seconds, and would spend most of their CPU time on optimizing code.
os.environ |= {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0"}


class Member:
    """A state directory, and the process that currently uses it."""

    def __init__(self, name: str, hub: str, network: str, root: str, driver: list[str]) -> None:
        self.name, self.state, self.driver = name, f"{root}/{network}-{name}", driver
        self.arguments = [hub, name, network, self.state]
        self.start()

    def __call__(self, verb: str, text: str = "", number: int = 0) -> Any:
        return self.peer(verb, text, number)

    def start(self, driver: list[str] | None = None) -> None:
        self.driver = driver or self.driver
        self.peer = Peer(self.name, self.driver + self.arguments)

    def kill(self) -> None:
        self.peer.process.kill()
        self.peer.process.communicate()

    def expect(self, verb: str, text: str = "") -> None:
        """Repeats a command until it succeeds."""
        until(lambda: self(verb, text) is True, lambda: f"{self.state}: {verb} {text}: {self(verb, text)}")

    def lines(self, suffix: str) -> list[str]:
        if not os.path.exists(path := f"{self.state}.{suffix}"):
            return []
        with open(path, encoding="utf-8") as file:
            return file.read().split("\n")[:-1]

    def expect_handled(self, count: int, repeats: int = 0) -> None:
        """Waits for the numbers below count. They must arrive in order, each with one id, and with a limited number of repetitions."""
        def numbers() -> list[int]:
            return [int(line.split()[0]) for line, _ in itertools.groupby(self.lines("handled"))]

        until(lambda: len(numbers()) >= count, lambda: f"{self.state} has handled {len(numbers())} of {count} messages")
        lines, handled = self.lines("handled"), numbers()
        if (wrong := next((index for index, number in enumerate(handled) if number != index), None)) is not None:
            sys.exit(f"FAIL {self.state} has handled {handled[wrong:wrong + 10]} where {wrong} was next")
        if len(lines) - len(handled) > repeats:
            sys.exit(f"FAIL {self.state} has handled {len(lines) - len(handled)} messages again, of which {repeats} are allowed")
