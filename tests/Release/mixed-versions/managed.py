#!/usr/bin/env python3
"""Administration of a managed network that has members of the previous release, as real processes (docs/internals/test-suites.md).

    tests/Release/mixed-versions/managed.py OLD NEW

OLD and NEW are directories with a built pigeon.dll. Exit 0: every operation works, and both versions agree on members and rights after each.
"""
import base64
import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from typing import Any

from peers import HANG_GUARD, JsonPeer, expect, start_hub, stop_all, until

os.environ |= {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0", "PIGEON_TOKEN": secrets.token_hex(16)}


def pigeon(*arguments: str, at: JsonPeer | None = None, status: int = 0) -> str:
    node = ["--node", at.wait_for("ready")["http"]] if at else []
    done = subprocess.run(["dotnet", f"{new}/pigeon.dll", *arguments, *node], capture_output=True, text=True, timeout=HANG_GUARD)
    expect(f"the exit code of {arguments}, {done.stderr}", done.returncode, status)
    return done.stdout + done.stderr


def write(name: str, text: str) -> str:
    with open(f"{root}/{name}", "w", encoding="utf-8") as file:
        file.write(text)
    return file.name


def start(state: str, *arguments: str, binaries: str | None = None) -> JsonPeer:
    return JsonPeer(
        binaries or new, "--state", f"{root}/{state}", "--link", "direct", "--http", "0", "--http-token-file", f"{root}/token", *arguments)


def admit(admin: JsonPeer, name: str, role: str = "shop", state: str | None = None, binaries: str | None = None, **fields: Any) -> JsonPeer:
    invitation = write("invitation", admin("invite", name=name, roles=[role], **fields)["invitation"])
    member = start(state or name, "--invitation-file", invitation, binaries=binaries)
    member.wait_for("admission", state="member")
    return member


def policy(*topics: str) -> dict[str, Any]:
    return {"roles": {"shop": {"publish": list(topics), "subscribe": ["commands"], "write": ["default"]}}}


def agree(step: str, admin: JsonPeer, shop: JsonPeer, names: str) -> None:
    def view(peer: JsonPeer) -> Any:
        roster = peer("roster")
        return roster["revision"], roster["policy"], {member["name"]: member["roles"] for member in roster["members"]}

    until(lambda: view(admin) == view(shop) and " ".join(view(admin)[2]) == names, lambda: f"{step}: {view(admin)} and {view(shop)}")
    print(f"ok   {step}", flush=True)


def replace_a_till(office: JsonPeer, shop: JsonPeer) -> None:
    till = admit(office, "till")
    till("storePut", name="takings", value=7)
    till.enqueue("sales", "copied", to="office")
    until(lambda: office("queueUsage")["incoming"], "the office does not store the sale")
    command = office.enqueue("commands", "waiting", to="till")
    pigeon("remove", "till", at=office)
    till.wait_for("admission", state="removed")
    office("subscribe", topic="sales", acceptDurable=True)
    until(lambda: "held:" in pigeon("queue", at=office), "the held sale is not reported")
    expect("the held sale", json.loads(pigeon("queue", "list", "--incoming", "--content", "--json", at=office))["content"], "copied")
    expect("the unsent sale", json.loads(pigeon("queue", "list", "--content", "--json", at=till))["content"], "copied")
    pigeon("store", "export", f"{root}/till.export", at=till)
    with open(f"{root}/till.export", encoding="utf-8") as export:
        expect("the export of the removed till", "takings" in export.read(), True)
    till.kill()

    pigeon("queue", "release", "till", at=office)
    office.expect_received("sales", ["copied"])
    successor = admit(office, "till", state="successor", binaries=old, replace=True)
    successor("subscribe", topic="commands", acceptDurable=True)
    office.expect_state(command, "handled")
    successor.kill()
    successor_id = next(member["peerId"] for member in office("roster")["members"] if member["name"] == "till")
    expect("the notice", "private documents" in pigeon("invite", "--name", "till", "--replace", at=office), True)
    pigeon("queue", "discard", "till", at=office, status=1)
    pigeon("queue", "discard", successor_id, at=office)
    agree("removal, release, replacement and discard", office, shop, "laptop office shop")


def replace_both_ends(office: JsonPeer, shop: JsonPeer) -> None:
    admit(office, "desk", "admin", binaries=old).kill()
    kiosk = admit(office, "kiosk", binaries=old)
    kiosk.enqueue("sales", "orphaned", to="desk")
    until(lambda: office("queueUsage")["custody"], "the office does not get a copy of the sale")
    kiosk.kill()
    office("invite", name="kiosk", replace=True)
    desk = admit(office, "desk", "admin", state="new-desk", binaries=old, replace=True)
    desk("subscribe", topic="sales", acceptDurable=True)
    until(lambda: "encrypted" in pigeon("queue", "list", "--incoming", "--json", at=desk), "the successor does not get the copy")
    expect("a mistyped directory", "has no peer.json" in pigeon("queue", "decrypt", f"{root}/deks", at=desk, status=2), True)
    expect("another key", "has not replaced" in pigeon("queue", "decrypt", f"{root}/shop", at=desk, status=1), True)
    expect("the result", "1 message decrypted" in pigeon("queue", "decrypt", f"{root}/desk", at=desk), True)
    desk.expect_received("sales", ["orphaned"])
    desk.kill()
    pigeon("remove", "desk", at=office)
    agree("a sale is delivered after both of its ends are replaced", office, shop, "laptop office shop")


def run_the_fleet(office: JsonPeer, shop: JsonPeer) -> None:
    for name, *entries in ("hubs", f"{hub}/", f"{hub}/spare"), ("servers", "office"):
        pigeon(name, "set", *entries, at=office)
        expect(f"the signed {name}", office("roster")[name], entries)
        until(lambda: shop("roster")[name] == entries, f"the older member does not get the {name}")
    for verb in ["status"], ["queue", "retry", "--all"]:
        pigeon(*verb, "--member", "shop", at=office)
    expect("a ping of the older member", "pong from shop " in pigeon("ping", "shop", at=office), True)
    expect("the members at the older member", "office" in pigeon("members", at=shop), True)
    expect("the servers that are cleared", office("servers", servers=[])["offline"], ["laptop"])
    pigeon("hubs", "clear", at=office)
    agree("the older member is operated remotely, and follows the signed lists", office, shop, "laptop office shop")


def play() -> None:
    write("token", os.environ["PIGEON_TOKEN"])
    recover = ["recover", "--recovery-key", f"{root}/recovery.key", "--state"]
    pigeon("init", f"{hub}/?access_token=secret", "--network", "chain", "--name", "office", "--state", f"{root}/office", *recover[1:3])
    office = start("office")
    for includes in False, True:
        text = office("invite", name="shop", includeHubToken=includes)["invitation"]
        expect("the hub token in an invitation", b"secret" in base64.urlsafe_b64decode(text.split(".")[1] + "==="), includes)
    shop = admit(office, "shop", binaries=old)
    admit(office, "laptop", "admin").kill()

    office("policy", policy=policy("sales"))
    typo = write("policy.json", json.dumps(policy("slaes")))
    expect("the preview", "publish sales would be lost by shop" in pigeon("policy", "set", typo, "--dry-run", at=office), True)
    pigeon("policy", "set", typo, at=office)
    office("policy", policy=policy("sails"))
    pigeon("policy", "revert", "--steps", "2", at=office)
    expect("the reverted policy", office("roster")["policy"], policy("sales"))
    agree("a policy is previewed, mistyped and reverted", office, shop, "laptop office shop")
    run_the_fleet(office, shop)
    replace_a_till(office, shop)
    replace_both_ends(office, shop)

    late = admit(office, "late", binaries=old)
    agree("a later shop joins", office, shop, "laptop late office shop")
    for peer in office, shop, late:
        peer.kill()
    laptop = start("laptop")
    pigeon("remove", "office", "--force", at=laptop)
    shop, late = start("shop", binaries=old), start("late", binaries=old)
    until(lambda: "admitted late" in pigeon("repair", at=laptop), "the void admission is not reported")
    pigeon("repair", "--all", at=laptop)
    agree("a forced removal is repaired", laptop, late, "laptop late shop")
    late.kill()

    deputy = admit(laptop, "deputy", "admin", binaries=old)
    deputy("disconnect")
    deputy("policy", policy=policy("sales", "refunds"))
    laptop("policy", policy=policy("sales", "stock"))
    deputy("connect")
    until(lambda: shop("roster")["policy"] == policy("sales"), lambda: f"no intersection: {shop('roster')['policy']}")
    agree("concurrent policies are intersected", laptop, deputy, "deputy laptop late shop")
    deputy.kill()
    pigeon("remove", "deputy", at=laptop)
    agree("an admin is removed after a comparison with the older member", laptop, shop, "laptop late shop")

    admit(laptop, "spare").kill()
    laptop("policy", policy=policy("sales", "later"))
    agree("the spare misses a policy", laptop, shop, "laptop late shop spare")
    laptop.kill()
    pigeon(*recover, f"{root}/spare", "--remove", "laptop")
    spare = start("spare")
    agree("a recovery waits for the comparison", spare, shop, "late shop spare")
    expect("the policy after the recovery", shop("roster")["policy"], policy("sales", "later"))
    until(lambda: not os.path.exists(f"{root}/spare/recovery.pending"), "the recovery key stays in the state directory")

    shop.kill()
    shutil.copytree(f"{root}/shop", f"{root}/clone")
    start("shop", binaries=old), start("clone", binaries=old)
    until(lambda: "is cloned" in json.dumps(spare("roster")["problems"]), "the clone is not reported")
    print("ok   a clone is reported", flush=True)


if len(sys.argv) != 3:
    sys.exit(__doc__)
old, new = sys.argv[1:]
with tempfile.TemporaryDirectory() as root:
    try:
        hub = start_hub(new)
        play()
    finally:
        stop_all()
