"""The timeline of a run and its violations. A violation does not end the run, so that one run shows all of them."""
import asyncio
import re
import time
from collections.abc import Awaitable, Callable

# Not a performance target: an office, the hub and a shop can be down one after the other.
HANG_GUARD = 300

began = time.monotonic()
violations: list[str] = []
# Patterns for the warnings and refused calls that the faults of the current phase must cause.
expected: set[str] = set()


def elapsed() -> float:
    return time.monotonic() - began


def stamped(text: str) -> str:
    minutes, seconds = divmod(round(elapsed(), 1), 60)
    return f"{minutes:02.0f}:{seconds:04.1f} {text}"


def note(text: str) -> None:
    print(stamped(text), flush=True)


def fail(text: str) -> None:
    violations.append(text)
    note(f"FAIL {text}")


def fail_unless_expected(text: str) -> None:
    if not any(re.search(pattern, text) for pattern in expected):
        fail(text)


async def until(find_problem: Callable[[], Awaitable[str | None]]) -> None:
    """Waits until a check finds no problem, and records a violation if the problem stays."""
    deadline = elapsed() + HANG_GUARD
    while problem := await find_problem():
        if elapsed() > deadline:
            return fail(f"after {HANG_GUARD} s, {problem}")
        await asyncio.sleep(2)
