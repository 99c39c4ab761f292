"""Passes packets between two TUN devices, late and not all of them. Many kernels lack netem.

Arguments: the devices' names, the one-way delay in ms, and the share of packets to drop.
"""

import fcntl
import os
import random
import select
import struct
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001


def create_device(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN_NO_PI))
    return device


a, b = create_device(sys.argv[1]), create_device(sys.argv[2])
delay, loss = float(sys.argv[3]) / 1000, float(sys.argv[4])
in_flight: deque[tuple[float, int, bytes]] = deque()
print("ready", flush=True)
while True:
    timeout = max(0, in_flight[0][0] - time.monotonic()) if in_flight else None
    for source in select.select([a, b], [], [], timeout)[0]:
        packet = os.read(source, 65536)
        if random.random() >= loss:
            in_flight.append((time.monotonic() + delay, b if source == a else a, packet))
    while in_flight and in_flight[0][0] <= time.monotonic():
        _, target, packet = in_flight.popleft()
        os.write(target, packet)
