#!/usr/bin/python3
"""Stand-ins for the systems around the order service.

usage: demo.py payments PORT         a payment service on 127.0.0.1 that honours idempotency keys, and declines amounts that end in 7
       demo.py token KEY_FILE NAME   prints a JWT for this customer, signed with HS256 and valid for a day
"""
import base64
import hmac
import json
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


def make_token(secret: bytes, name: str, **claims: object) -> str:
    def encoded(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).decode().rstrip('=')
    parts = ({'alg': 'HS256', 'typ': 'JWT'}, {'sub': name, 'exp': int(time.time()) + 86400, **claims})
    text = '.'.join(encoded(json.dumps(part).encode()) for part in parts)
    return text + '.' + encoded(hmac.digest(secret, text.encode(), 'sha256'))


class Payments(ThreadingHTTPServer):
    def __init__(self, port: int) -> None:
        super().__init__(('127.0.0.1', port), PaymentHandler)
        self.lock = threading.Lock()
        self.statuses: dict[str, int] = {}  # by idempotency key
        self.charged: list[str] = []

    def charge(self, key: str, form: str) -> int:
        with self.lock:
            if key not in self.statuses:
                self.statuses[key] = 402 if form.endswith('7') else 200
                if self.statuses[key] == 200:
                    self.charged.append(form)
            return self.statuses[key]


class PaymentHandler(BaseHTTPRequestHandler):
    server: Payments

    def do_POST(self) -> None:
        form = self.rfile.read(int(self.headers['Content-Length'])).decode()
        self.send_response(self.server.charge(self.headers['Idempotency-Key'], form))
        self.end_headers()


if __name__ == '__main__':
    if sys.argv[1:2] == ['payments'] and len(sys.argv) == 3:
        Payments(int(sys.argv[2])).serve_forever()
    elif sys.argv[1:2] == ['token'] and len(sys.argv) == 4:
        print(make_token(Path(sys.argv[2]).read_bytes(), sys.argv[3]))
    else:
        sys.exit(__doc__)
