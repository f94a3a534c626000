"""Checks the live heap and the stored rows of long-lived processes against the work that they do."""
import asyncio
import contextlib
import glob
import itertools
import os
import shutil
import signal
import sqlite3
import struct
import subprocess
import tempfile
from statistics import median

from business import Business
from programs import HOOK, NEW, Program
from verdict import fail, note

HEAP, ROWS = "bytes of live heap", "stored rows"
# The most that each may grow for one operation. The self-test leaks three times as much.
LIMITS = {HEAP: 16, ROWS: 0.002}
# A sender lists its last 1,000 handled messages and caches 4,096 rows, which the warm-up must fill.
# A member's heap varies by about 100 kB between samples, which shorter rounds could not tell from a leak.
SALES_PER_ROUND, WARM_UP_ROUNDS, ROUNDS = 750, 3, 4


def build_hook() -> None:
    root = os.path.dirname(os.path.realpath(shutil.which("dotnet") or "dotnet"))
    references = glob.glob(max(glob.glob(f"{root}/packs/Microsoft.NETCore.App.Ref/10.*")) + "/ref/net10.0/*.dll")
    subprocess.run(["dotnet", max(glob.glob(f"{root}/sdk/10.*/Roslyn/bincore/csc.dll")), "-nologo", "-warnaserror", "-nullable", "-target:library",
                    f"-out:{HOOK}", f"{os.path.dirname(__file__)}/StartupHook.cs", *(f"-r:{reference}" for reference in references)], check=True)


async def measure_heap(program: Program, leak: int = 0) -> int:
    reader, writer = await asyncio.open_unix_connection(f"{program.process.pid}.heap")
    with contextlib.closing(writer):
        writer.write(struct.pack("<q", leak))
        return int.from_bytes(await reader.readexactly(8), "little")


async def count_rows(program: Program) -> int:
    """Counts the rows of all tables. A peer locks its databases, so they are copied while it is suspended."""
    with tempfile.TemporaryDirectory() as copy:
        program.process.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, program.process.pid, os.WSTOPPED)
            shutil.copytree(program.name, copy, dirs_exist_ok=True)
        finally:
            program.process.send_signal(signal.SIGCONT)
        # The messages of one commit share a row, so the number of rows depends on timing. A downgrade gives each message its own.
        await asyncio.to_thread(subprocess.run, ["dotnet", f"{NEW}/pigeon.dll", "downgrade", "--state", copy], capture_output=True, check=True)
        rows = 0
        for path in glob.glob(f"{copy}/*.db"):
            with contextlib.closing(sqlite3.connect(path)) as database:
                for table, in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
                    rows += database.execute(f'SELECT count(*) FROM "{table}"').fetchone()[0]
        return rows


def slope(points: list[tuple[int, int]]) -> float:
    """The Theil-Sen estimate, which one outlier does not move."""
    return median((y2 - y1) / (x2 - x1) for (x1, y1), (x2, y2) in itertools.combinations(points, 2))


async def check(business: Business, hub: Program, office: Program, shop: Program) -> None:
    """Runs equal rounds of work between two members whose link the hub relays, and then repeats them with planted leaks."""
    for _ in range(WARM_UP_ROUNDS - 1):
        await business.rush(office, shop, SALES_PER_ROUND)
    for is_planted in False, True:
        samples: dict[tuple[str, str], list[tuple[int, int]]] = {}
        total = 0
        for _ in range(ROUNDS + 1):
            operations = await business.rush(office, shop, SALES_PER_ROUND)
            total += operations
            leaks = {what: round(3 * limit * operations) if is_planted else 0 for what, limit in LIMITS.items()}
            for row in range(leaks[ROWS]):
                await shop("storePut", name=f"leak/{total}/{row}", value=0, space="shared")
            await asyncio.sleep(3)  # for the last acknowledgements and commits
            for program in hub, office, shop:
                samples.setdefault((program.name, HEAP), []).append((total, await measure_heap(program, leaks[HEAP])))
            for program in office, shop:
                samples.setdefault((program.name, ROWS), []).append((total, await count_rows(program)))
        for (name, what), points in samples.items():
            report = note if (slope(points) > LIMITS[what]) == is_planted else fail
            report(f"{name} gains {slope(points):.3f} {what} per operation, and "
                   f"{'its planted leak must exceed' if is_planted else 'may gain'} {LIMITS[what]}; by round: {[value for _, value in points]}")
