"""Checks that the memory, sockets, file descriptors and threads of a long-lived process level off."""
import asyncio
import contextlib
import os
from statistics import median

from programs import Program
from verdict import fail, note

INTERVAL = 5
# A process that is younger is still loading code and filling caches.
MIN_SECONDS = 600
# The most that each may grow from the middle third of the process's life to the last third, and its ceiling at any time.
LIMITS = {"MB": (6, 250), "sockets": (3, 60), "other descriptors": (3, 50), "threads": (4, 50)}


def measure(pid: int) -> dict[str, float]:
    with open(f"/proc/{pid}/status", encoding="utf-8") as file:
        status = dict(line.split(":", 1) for line in file)
    targets = []
    for descriptor in os.listdir(f"/proc/{pid}/fd"):
        with contextlib.suppress(FileNotFoundError):  # closed meanwhile
            targets.append(os.readlink(f"/proc/{pid}/fd/{descriptor}"))
    # The runtime keeps each assembly open, and loads some at a random time, such as at the first stack trace.
    targets = [target for target in targets if not target.endswith((".dll", ".pdb"))]
    sockets = sum(target.startswith("socket:") for target in targets)
    # Mapped files are left out, because the kernel evicts their pages at any time.
    megabytes = sum(int(status[part].split()[0]) for part in ("RssAnon", "RssShmem")) / 1000
    return {"MB": megabytes, "sockets": sockets, "other descriptors": len(targets) - sockets, "threads": int(status["Threads"])}


async def watch(program: Program, ended: asyncio.Event) -> None:
    """Samples a process that is not restarted any more."""
    samples = []
    while not ended.is_set() and program.is_running:
        samples.append(measure(program.process.pid))
        program.log(f"uses {samples[-1]}")
        await asyncio.sleep(INTERVAL)
    third, seconds = len(samples) // 3, len(samples) * INTERVAL
    if seconds < MIN_SECONDS:
        return note(f"the resources of {program.name} are NOT CHECKED, because it was watched for only {seconds} s")
    for what, (growth, ceiling) in LIMITS.items():
        values = [sample[what] for sample in samples]
        middle, last = median(values[-2 * third:-third]), median(values[-third:])
        report = fail if last - middle > growth or max(values) > ceiling else note
        report(f"{program.name}, {what} in thirds of {seconds} s: {median(values[:third]):.1f}, {middle:.1f}, {last:.1f}; peak {max(values):.0f}")
