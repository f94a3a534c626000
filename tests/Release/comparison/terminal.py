"""Runs a script under a terminal at which nobody types, as when an operator has started it, or under ssh -t."""
import contextlib
import fcntl
import os
import platform
import pty
import re
import signal
import struct
import subprocess
import termios
import threading
import time
from collections.abc import Callable
from pathlib import Path

HANG_GUARD = 120

# So wide that no line is wrapped or cut.
WINDOW = struct.pack("HHHH", 100, 500, 0, 0)
READ_SYSCALL = {"x86_64": "0", "aarch64": "63"}[platform.machine()]


def until(is_so: Callable[[], object]) -> bool:
    deadline = time.monotonic() + HANG_GUARD
    while not is_so():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True


class Terminal:
    def __init__(self, script: Path) -> None:
        self.received = b""
        self.consumed = 0  # characters of the text that an expected output has matched
        controller, device = pty.openpty()
        self.device = os.ttyname(device)
        fcntl.ioctl(device, termios.TIOCSWINSZ, WINDOW)
        self.process = subprocess.Popen(["setsid", "--ctty", "bash", script], stdin=device, stdout=device, stderr=device)
        os.close(device)
        self.reader = threading.Thread(target=self.read, args=[controller], daemon=True)
        self.reader.start()

    def read(self, controller: int) -> None:
        # Linux reports the end of a terminal as an error.
        with contextlib.suppress(OSError):
            while data := os.read(controller, 65536):
                self.received += data

    @property
    def text(self) -> str:
        return re.sub(r"\x1b(\[[0-9;?]*[A-Za-z]|[=>])|\r", "", self.received.decode(errors="replace"))

    def has_ended(self) -> bool:
        return self.process.poll() is not None and not self.reader.is_alive()

    def is_reading(self) -> bool:
        """Whether a thread is blocked in a read of this terminal. Unlike a timeout, this does not depend on the machine's speed."""
        for thread in self.threads():
            with contextlib.suppress(OSError):
                call = (thread / "syscall").read_text(encoding="ascii").split()
                if call[0] == READ_SYSCALL and os.readlink(thread / "fd" / str(int(call[1], 16))) in (self.device, "/dev/tty"):
                    return True
        return False

    def threads(self) -> list[Path]:
        found: list[Path] = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if os.getsid(int(pid)) == self.process.pid:
                    found += Path("/proc", pid, "task").iterdir()
        return found

    def stop(self, number: int = signal.SIGTERM) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)
        until(lambda: not self.is_group_alive())

    def is_group_alive(self) -> bool:
        self.process.poll()
        try:
            os.killpg(self.process.pid, 0)
        except ProcessLookupError:
            return False
        return True
