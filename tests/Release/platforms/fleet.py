"""The fleet of docs/start/getting-started.md, with `pigeon join` as the shops' program.

The build under test runs the hub, the office, shop-1 and the commands. Shop-2 runs natively, so that both platforms must agree on the wire.
"""
import http.server
import os
import re
import secrets
import threading
import urllib.request
from pathlib import Path
from typing import Any

from processes import HANG_GUARD, NATIVE, REPOSITORY, Process, check, output_of, wait_for

RECEIPTS = secrets.token_bytes(1_000_000)


class Till(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + RECEIPTS)


def join(build: list[Any], name: str, *options: str) -> Process:
    # The directory's name has a space, and fits no legacy code page.
    peer = Process(*build, "join", "--state", f"{name} é東", *options, handler=lambda item: f"{name} has 12 of {item}")
    peer.expect("admission", state="member")
    return peer


def open_shop(build: list[Any], name: str, till: int) -> Process:
    shop = join(build, name, "--invitation-file", f"{name}.txt", "--expose", f"till=127.0.0.1:{till}")
    shop.expect("peer-connected", link="webrtc")
    shop("serve", topic="stock")
    shop("subscribe", topic="commands", acceptDurable=True)
    shop.expect("member-joined", name="office")
    shop("waitUntilKnown", to="office")
    return shop


def play(build: list[Any]) -> None:
    def pigeon(line: str, *more: str) -> str:
        return output_of(*build, *line.split(), *more)

    till = http.server.HTTPServer(("127.0.0.1", 0), Till)
    threading.Thread(target=till.serve_forever, daemon=True).start()
    hub = Process(*build, "hub", "--listen", "http://127.0.0.1:0").ready["listen"][0]
    pigeon(f"init {hub} --network chain --name office --state", "office é東")
    Path("token").write_text(token := secrets.token_hex(16))
    office = join(build, "office", "--http", "0", "--http-token-file", "token", "--forward", "9001=shop-1/till")
    os.environ.update(PIGEON_NODE=office.ready["http"], PIGEON_TOKEN=token)
    # Under qemu, the first request can take longer to compile than a command waits.
    status = urllib.request.Request(f"{office.ready['http'].rstrip('/')}/api/status", headers={"Authorization": f"Bearer {token}"})
    check("the office serves its API", urllib.request.urlopen(status, timeout=HANG_GUARD).read())
    tutorial = (REPOSITORY / "docs/start/getting-started.md").read_text()
    Path("policy.json").write_text(re.search(r"```json policy.json(.*?)```", tutorial, re.DOTALL)[1])
    pigeon("policy set policy.json")
    office("subscribe", topic="status.*")

    shops = {}
    for name, shop_build in ("shop-1", build), ("shop-2", NATIVE):
        Path(f"{name}.txt").write_text(pigeon(f"invite --name {name} --role shop"))
        shops[name] = open_shop(shop_build, name, till.server_port)
        office("waitUntilKnown", to=name)
        shops[name]("publish", topic=f"status.{name}", content="open")
        check(f"{name} is admitted, and publishes", office.expect("message", topic=f"status.{name}")["content"] == "open")

    check("ask one shop", "shop-1 has 12 of crème" in pigeon("ask stock crème --to shop-1"))
    check("ask all shops", pigeon("ask stock tea --all --role shop").count("has 12 of tea") == 2)
    pigeon("store put vat 19 --space shared")
    for name, shop in shops.items():
        check(f"{name} reads the document", wait_for("the document", lambda: shop("storeGet", name="vat", space="shared"))["value"] == 19)
    with urllib.request.urlopen("http://127.0.0.1:9001/", timeout=HANG_GUARD) as page:
        check("1 MB through a forwarded port", page.read() == RECEIPTS)

    shops["shop-1"].kill()
    pigeon("queue add commands stocktaking --to shop-1")
    restarted = open_shop(build, "shop-1", till.server_port)
    check("a killed shop keeps its identity", restarted.ready["peer"] == shops["shop-1"].ready["peer"])
    check("and receives its durable message", restarted.expect("message", topic="commands")["content"] == "stocktaking")

    pigeon("remove shop-2")
    shops["shop-2"].expect("admission", state="removed")
    check("removal", "office removed shop-2" in pigeon("roster"))
    check("clean stop", restarted.quit() == 0 and office.quit() == 0)
