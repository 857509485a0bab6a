"""A TCP relay on the loopback interface that cuts or stalls the replies of a server."""

import contextlib
import signal
import socket
import threading

HOST = "127.0.0.1"


class Relay:
    """A context manager. After `arm`, one fault hits the connection that passes the given byte of all replies."""

    def __init__(self, server_port):
        self.server_port, self.listener = server_port, socket.create_server((HOST, 0))
        self.port = self.listener.getsockname()[1]
        self.lock, self.ending = threading.Lock(), threading.Event()
        self.arm(None)
        threading.Thread(target=self.accept, daemon=True).start()

    def arm(self, offset, stalls=False, request=None):
        """With `request`, the fault hits the first request that contains these bytes, and the server never gets it."""
        self.request = request
        self.offset, self.stalls, self.passed, self.connections = offset, stalls, 0, 0
        self.hit = threading.Event()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while client := self.listener.accept()[0]:
                self.connections += 1
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with client, socket.create_connection((HOST, self.server_port)) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            requests = threading.Thread(target=self.pump, args=(client, server, self.allowed_request), daemon=True)
            requests.start()
            self.pump(server, client, self.allowed)
            requests.join()

    def allowed_request(self, data):
        return 0 if self.request and self.request in data and not self.hit.is_set() else len(data)

    def allowed(self, data):
        with self.lock:
            start, self.passed = self.passed, self.passed + len(data)
            return self.offset - start if self.offset is not None and start <= self.offset < self.passed else len(data)

    def pump(self, source, target, allowed):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                count = allowed(data)
                target.sendall(data[:count])
                if count < len(data):
                    self.hit.set()
                    if self.stalls:
                        self.ending.wait()
                    break
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def cuts(self, count):
        """Arms cuts that are spread over as many bytes as have passed since the last `arm`."""
        total = self.passed
        for step in range(count):
            self.arm(total * step // count + step % 7)
            yield self.offset
            assert self.hit.is_set(), self.offset

    def interrupt(self, offset, start):
        """Stalls at a byte, and checks that Ctrl-C ends the process that `start` returns."""
        self.arm(offset, stalls=True)
        with start() as process:
            try:
                assert self.hit.wait(60)
                process.send_signal(signal.SIGINT)
                assert process.wait(20) in (130, -signal.SIGINT)
            finally:
                process.kill()
