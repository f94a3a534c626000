"""`pigeon hub`, `join` and `bridge` under Wine's service control manager, observed by a native peer."""
import re
import shutil
from pathlib import Path

from processes import NATIVE, REPOSITORY, Process, check, output_of, wait_for
from wine import Wine, windows_path

HUB = "ws://127.0.0.1:3000"
PROGRAM = Path("Program Files")
ERROR_INVALID_PARAMETER = 87
ERROR_PROCESS_ABORTED = 1067


def start(name: str, arguments: str | None = None) -> None:
    if arguments:
        output_of("wine", "sc", "create", name, "binPath=", f'"{windows_path(PROGRAM / "pigeon.exe")}" {arguments}')
    output_of("wine", "sc", "start", name)


def exit_code(name: str) -> int:
    stopped = re.compile(r"STOPPED.*WIN32_EXIT_CODE\s*: (\d+)", re.DOTALL)
    return int(wait_for(f"{name} to stop", lambda: stopped.search(output_of("wine", "sc", "query", name)))[1])


def stop(name: str) -> int:
    output_of("wine", "sc", "stop", name)
    return exit_code(name)


def play(wine: Wine) -> None:
    def has_left(peer: str) -> bool:
        return observer.expect("peer-disconnected", peerId=peer)["reason"] == "left network"

    shutil.copytree(REPOSITORY / "artifacts/win-x64", PROGRAM)
    (PROGRAM / "bridge.conf").write_text((REPOSITORY / "hocon/bridge.conf").read_text().replace('= ""', '= "a secret for this test"'))
    start("hub", "hub")
    wait_for("the hub's address in the event log", lambda: wine.has_logged("hub on http://127.0.0.1:3000", "trace"))
    observer = Process(*NATIVE, "join", HUB, "--network", "team-alpha", "--no-fallback")

    join = f"join {HUB} --network team-alpha --no-fallback --state shop"
    start("shop", join)
    shop = observer.expect("peer-connected")["peerId"]
    check("a relative path starts at the program's directory", (PROGRAM / "shop/peer.json").exists())
    observer("dm", to=shop, content="confidential")

    start("twin", join)
    check("a failure is logged, and counts as a crash", exit_code("twin") == ERROR_PROCESS_ABORTED and wine.has_logged("in use", "err"))
    start("typo", "hub --lisen 3001")
    check("unusable arguments stop the service with an error", exit_code("typo") == ERROR_INVALID_PARAMETER and wine.has_logged("--lisen", "err"))

    check("a peer stops cleanly", stop("shop") == 0 and has_left(shop))
    check("messages stay out of the event log", not wine.has_logged("confidential"))
    start("bridge", "bridge team-alpha team-beta --config bridge.conf")
    bridge = observer.expect("peer-connected")["peerId"]
    check("a bridge stops cleanly", stop("bridge") == 0 and has_left(bridge))

    start("shop")
    check("a peer restarts with its identity", observer.expect("peer-connected")["peerId"] == shop)
    check("a hub stops cleanly", stop("hub") == 0 and not wine.has_logged("did not finish"))
