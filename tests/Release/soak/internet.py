"""Sites in network namespaces, and the slow lines between them.

Each site's uplink is a TUN device whose packets this process forwards, so the lab needs no netem, and no packet can leave it.
"""
import asyncio
import fcntl
import os
import random
import socket
import struct
import subprocess
from collections.abc import Callable

TUNSETIFF, IFF_TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
MAX_QUEUE_SECONDS = 1

# The home, symmetric and office routers of `pigeon lab`, for IPv4.
FIREWALL = """
table ip router {
    chain outbound {
        type nat hook postrouting priority srcnat
        oifname "wan" masquerade %s
    }
    chain inbound {
        type filter hook input priority filter
        iifname "wan" ct state new drop
    }
    chain forwarded {
        type filter hook forward priority filter; policy drop
        ct state established,related accept
        ct state invalid drop
        iifname "lan" %s accept
    }
}
"""
ROUTERS = {"home": FIREWALL % ("", ""), "symmetric": FIREWALL % ("fully-random", ""), "no-udp": FIREWALL % ("", "tcp dport { 80, 443 }")}

sites: dict[bytes, "Site"] = {}


def ip(namespace: str, *commands: str) -> None:
    subprocess.run(["ip", *(["-n", namespace] if namespace else []), "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Site:
    """One machine, which is public or behind its own router. Its namespace has the site's name."""

    def __init__(self, name: str, router: str | None, kbits: int, delay_ms: int, loss: float = 0) -> None:
        self.name, self.kbits, self.delay, self.loss = name, kbits, delay_ms / 1000, loss
        self.gateway = f"{name}.router" if router else name
        self.number, self.leases, self.outages = len(sites) + 1, 0, 0
        self.busy_until = {"up": 0.0, "down": 0.0}
        self.address = f"198.18.{self.number}.1"
        sites[socket.inet_aton(self.address)] = self

        self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"wan", IFF_TUN_WITHOUT_HEADER))
        ip("", *(f"netns add {namespace}" for namespace in {name, self.gateway}), f"link set wan netns {self.gateway}")
        ip(self.gateway, "link set wan addrgenmode none up", f"addr add {self.address}/32 dev wan", "route add default dev wan")
        ip(name, "link set lo up")
        if router:
            ip(self.gateway, f"link add lan type veth peer name eth0 netns {name}", "addr add 198.19.0.1/16 dev lan", "link set lan up")
            subprocess.run(["ip", "netns", "exec", self.gateway, "sh", "-ec", "echo 1 >/proc/sys/net/ipv4/ip_forward; nft -f -"],
                           input=ROUTERS[router], text=True, check=True)
            ip(name, "link set eth0 addrgenmode none up")
            self.change_local_address()
        asyncio.get_running_loop().add_reader(self.device, self.forward)

    def change_local_address(self) -> None:
        self.leases += 1
        ip(self.name, "addr flush dev eth0", f"addr add 198.19.{self.number}.{2 + self.leases % 250}/16 dev eth0", "route add default via 198.19.0.1")

    def change_public_address(self) -> None:
        """The kernel drops the NAT mappings together with the old address."""
        self.leases += 1
        del sites[socket.inet_aton(self.address)]
        self.address = f"198.18.{self.number}.{2 + self.leases % 250}"
        sites[socket.inet_aton(self.address)] = self
        ip(self.gateway, "addr flush dev wan", f"addr add {self.address}/32 dev wan", "route replace default dev wan")

    def forward(self) -> None:
        packet = os.read(self.device, 2048)
        if packet[0] >> 4 == 4 and (target := sites.get(packet[16:20])):
            self.carry("up", packet, lambda: target.carry("down", packet, lambda: os.write(target.device, packet)))

    def carry(self, direction: str, packet: bytes, arrive: Callable[[], object]) -> None:
        loop = asyncio.get_running_loop()
        sent = max(loop.time(), self.busy_until[direction]) + len(packet) * 8 / (self.kbits * 1000)
        if not self.outages and random.random() >= self.loss and sent < loop.time() + MAX_QUEUE_SECONDS:
            self.busy_until[direction] = sent
            loop.call_at(sent + self.delay, arrive)
