"""The internet of the lab: it carries IP packets between the machines, and delays them.

It works in user space, because many kernels for containers lack netem.
"""

import collections
import fcntl
import os
import selectors
import socket
import struct
import subprocess
import time

# The addresses of the guides, which RFC 5737 reserves. The second is for a replacement.
ADDRESSES = {
    "eu": ["203.0.113.1", "203.0.113.77"],
    "us": ["198.51.100.2"],
    "ap": ["192.0.2.3"],
    # Shoppers, the certificate authority, the mail server and the payment provider are near all machines.
    "world": ["198.18.0.9"],
}
ROUND_TRIPS_S = {("eu", "us"): 0.080, ("ap", "us"): 0.150, ("ap", "eu"): 0.220}

DEVICE = "wan"
# Large packets save CPU time.
MTU = 9000
# As from a cloud into the internet: the path drops larger datagrams and their fragments, and a gateway adapts TCP to it.
PATH_MTU = 1500

# linux/if_tun.h
TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001


def namespace(machine: str) -> str:
    return f"storefront-lab-{machine}"


def open_device(machine: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    name = f"lab-{machine}"
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
    settings = ["name", DEVICE, "mtu", str(MTU), "txqueuelen", "4096"]
    subprocess.run(["ip", "link", "set", name, "netns", namespace(machine), *settings], check=True)
    return device


def main() -> None:
    devices = {machine: open_device(machine) for machine in ADDRESSES}
    owners = {socket.inet_aton(address): machine for machine, own in ADDRESSES.items() for address in own}
    selector = selectors.DefaultSelector()
    for machine, device in devices.items():
        selector.register(device, selectors.EVENT_READ, machine)
    # Packets with the same delay stay in their order.
    queues: dict[float, collections.deque[tuple[float, int, bytes]]] = collections.defaultdict(collections.deque)
    print("ready", flush=True)
    while True:
        next_s = min((queue[0][0] for queue in queues.values() if queue), default=None)
        for key, _ in selector.select(None if next_s is None else max(0, next_s - time.monotonic())):
            packet = os.read(key.fd, MTU)
            receiver = owners.get(packet[16:20]) if packet[0] >> 4 == 4 else None
            if receiver and (len(packet) <= PATH_MTU or packet[9] != socket.IPPROTO_UDP):
                delay_s = ROUND_TRIPS_S.get((min(key.data, receiver), max(key.data, receiver)), 0) / 2
                queues[delay_s].append((time.monotonic() + delay_s, devices[receiver], packet))
        for queue in queues.values():
            while queue and queue[0][0] <= time.monotonic():
                _, device, packet = queue.popleft()
                try:
                    os.write(device, packet)
                except OSError:
                    # Its machine is off.
                    continue


if __name__ == "__main__":
    main()
