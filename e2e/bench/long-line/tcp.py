"""One TCP connection with cubic. `tcp.py HOST` receives; `tcp.py HOST BYTES` prints its seconds."""

import socket
import sys
import time

address = (sys.argv[1], 5201)
if len(sys.argv) == 2:
    server = socket.create_server(address)
    print("ready", flush=True)
    while True:
        with server.accept()[0] as connection:
            while connection.recv(2**20):
                pass

with socket.socket() as connection:
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
    connection.connect(address)
    began = time.monotonic()
    connection.sendall(bytes(int(sys.argv[2])))
    connection.shutdown(socket.SHUT_WR)
    connection.recv(1)
    print(time.monotonic() - began)
