"""A Wine installation with the stand-in for Windows' key provider."""
import fcntl
import os
import shutil
import subprocess
from pathlib import Path

from processes import HANG_GUARD, output_of

PREFIX = Path("/var/cache/pigeon-wine")
DEBUG_LOG = Path("/tmp/wine.log")


def windows_path(path: Path | str) -> str:
    return "Z:" + os.path.abspath(path).replace("/", "\\")


class Wine:
    """Boots on entry, and shuts down on exit."""

    def __enter__(self) -> "Wine":
        # Concurrent runs share the prefix, so they take turns.
        self._lock = os.open("/", os.O_RDONLY)
        fcntl.flock(self._lock, fcntl.LOCK_EX)
        os.environ.update(WINEPREFIX=str(PREFIX), WINEDEBUG="-all", WINEDLLOVERRIDES="ncrypt=n")
        if not (PREFIX / "fresh.reg").exists():
            # Wine would offer to download Mono and Gecko, and gives a service 10 s to start where Windows gives 30 s.
            subprocess.run(
                ["wine", "reg", "add", r"HKLM\System\CurrentControlSet\Control", "/v", "ServicesPipeTimeout", "/d", "30000", "/f"],
                env=os.environ | {"WINEDLLOVERRIDES": "mscoree=;mshtml="}, check=True)
            output_of("wineserver", "--wait")
            shutil.copy(PREFIX / "system.reg", PREFIX / "fresh.reg")
        shutil.copy(PREFIX / "fresh.reg", PREFIX / "system.reg")
        output_of(
            "x86_64-w64-mingw32-gcc", "-Wall", "-Werror", "-shared", "-static", Path(__file__).with_name("key-provider.c"),
            "-o", PREFIX / "drive_c/windows/system32/ncrypt.dll", "-lgcrypt", "-lgpg-error", "-lbcrypt", "-lws2_32")

        # Wine runs until its last program ends. Services inherit the first program's debug output, which is all that Wine has for an event log.
        with DEBUG_LOG.open("w") as log:
            self._shell = subprocess.Popen(
                ["wine", "cmd"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=os.environ | {"WINEDEBUG": "-all,+eventlog"})
        self._shell.stdout.readline()
        return self

    def __exit__(self, failure: type | None, *_: object) -> None:
        if failure:
            print(DEBUG_LOG.read_text(errors="replace"))
        else:
            self._shell.communicate(b"exit\r\n", HANG_GUARD)
            output_of("wineserver", "--wait")
            os.close(self._lock)

    def has_logged(self, text: str, level: str = "") -> bool:
        """Wine's levels are trace (Information), warn and err."""
        return any(f"{level}:eventlog:" in line and text in line for line in DEBUG_LOG.read_text(errors="replace").splitlines())
