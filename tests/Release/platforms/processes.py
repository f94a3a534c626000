"""Starts the published builds, and drives them through JSON Lines."""
import contextlib
import json
import subprocess
import sys
import threading
import time
import uuid
from pathlib import Path
from typing import Any, Callable, Iterator

HANG_GUARD = 300
REPOSITORY = Path(__file__).parents[3]
BUILDS = {
    "linux-x64": [REPOSITORY / "artifacts/linux-x64/pigeon"],
    "win-x64": ["wine", REPOSITORY / "artifacts/win-x64/pigeon.exe"],
    # qemu does not notice code that is written through a second mapping, and optimizing code again would take most of its time.
    "linux-arm64": [
        "env", "DOTNET_EnableWriteXorExecute=0", "DOTNET_TC_CallCounting=0",
        "qemu-aarch64", "-cpu", "cortex-a53", REPOSITORY / "artifacts/linux-arm64/pigeon"],
}
NATIVE = BUILDS["linux-x64"]


def output_of(*command: Any) -> str:
    result = subprocess.run(command, input="", capture_output=True, text=True, timeout=HANG_GUARD)
    if result.returncode:
        sys.exit(f"FAIL {' '.join(map(str, command))}: exit code {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout


def wait_for(description: str, probe: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + HANG_GUARD
    while time.monotonic() < deadline:
        if found := probe():
            return found
        time.sleep(0.25)
    sys.exit(f"FAIL waited {HANG_GUARD} s for {description}")


def check(step: str, holds: Any) -> None:
    if not holds:
        sys.exit(f"FAIL {step}")
    print(f"ok   {step}")


class Process:
    """A hub or a peer. It replies to requests with the result of `handler`."""

    _started: list["Process"] = []

    def __init__(self, *command: Any, handler: Callable[[Any], Any] = lambda content: True) -> None:
        self._events: list[dict[str, Any]] = []
        self._handler = handler
        self._child = subprocess.Popen([*command, "--json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.pid = self._child.pid
        self._started.append(self)
        self._reader = threading.Thread(target=self._receive, daemon=True)
        self._reader.start()
        self.ready = self.expect("ready")

    @classmethod
    @contextlib.contextmanager
    def group(cls) -> Iterator[None]:
        try:
            yield
        finally:
            while cls._started:
                cls._started.pop().kill()

    def __call__(self, command: str, **fields: Any) -> Any:
        reply = self.expect("reply", id=self._send(command, **fields))
        return reply.get("result") if reply["ok"] else sys.exit(f"FAIL {command}: {reply['error']}")

    def expect(self, event: str, **fields: Any) -> dict[str, Any]:
        """Waits for an event with these fields, and consumes it."""
        wanted = fields | {"event": event}

        def find() -> dict[str, Any] | None:
            is_running = self._reader.is_alive()
            match = next((seen for seen in self._events if wanted.items() <= seen.items()), None)
            return match if match or is_running else sys.exit(f"FAIL {self._child.args} ended before {wanted}")

        self._events.remove(found := wait_for(str(wanted), find))
        return found

    def quit(self) -> int:
        self._send("quit")
        return self._child.wait(HANG_GUARD)

    def kill(self) -> None:
        self._child.kill()
        self._child.wait()

    def _send(self, command: str, **fields: Any) -> str:
        fields.update(cmd=command, id=uuid.uuid4().hex)
        self._child.stdin.write(f"{json.dumps(fields)}\n".encode())
        self._child.stdin.flush()
        return fields["id"]

    def _receive(self) -> None:
        for event in map(json.loads, self._child.stdout):
            if event["event"] == "request":
                self._send("answer", requestId=event["requestId"], content=self._handler(event["content"]))
            self._events.append(event)
