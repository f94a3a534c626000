#!/usr/bin/env python3
"""The longest list of capabilities at a hub and a server of the previous release, as real processes (docs/internals/test-suites.md).

    tests/Release/mixed-versions/capabilities.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: a new leaf with a disk and both kinds of link joins their managed network.
"""
import pathlib
import subprocess
import sys
import tempfile

from peers import HANG_GUARD, JsonPeer, expect, start_hub, stop_all, until

LISTED = 29  # a leaf's hello also has dht/1, and its hub gets that and coarse-counts/1


def capabilities_of_leaf(server: JsonPeer) -> list[str]:
    lists = [member["capabilities"] for member in server("members")["members"]]
    return next((names for names in lists if "leaf/1" in names), [])


def play(old: str, new: str, root: pathlib.Path) -> None:
    subprocess.run(
        ["dotnet", f"{old}/pigeon.dll", "init", start_hub(old), "--network", "chain", "--name", "office", "--state", root / "office"],
        check=True, stdout=subprocess.DEVNULL, timeout=HANG_GUARD)
    office = JsonPeer(old, "--state", f"{root}/office", "--node-type", "server")
    (root / "invitation").write_text(office("invite", name="shop", roles=["admin"])["invitation"])
    shop = JsonPeer(new, "--state", f"{root}/shop", "--invitation-file", f"{root}/invitation", "--node-type", "leaf")

    shop.wait_for("admission", state="member")
    until(lambda: bool(capabilities_of_leaf(office)), "the server does not list the leaf")
    names = capabilities_of_leaf(office)
    expect(f"the length of {names}", len(names), LISTED)
    expect("the number of levels", sum(name.startswith("level/") for name in names), 1)
    office("subscribe", topic="sales", acceptDurable=True)
    shop.expect_state(shop.enqueue("sales", "tea", to="office"), "handled")
    print("ok   a leaf with the longest list is listed and served", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory:
    try:
        play(sys.argv[1], sys.argv[2], pathlib.Path(directory))
    finally:
        stop_all()
