"""A quote hook: HOOK_SECRET=whsec_... python3 hook.py 9000. See docs/develop/quote-hook.md."""

import base64
import hmac
import json
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

SECRET = base64.b64decode(os.environ["HOOK_SECRET"].removeprefix("whsec_"))
TAX_PPM = {("US", "NY"): 88_750, ("US", "CA"): 72_500}  # 88,750 ppm is 8.875 %.


def rates(quote: dict[str, Any]) -> dict[str, Any]:
    address, lines = quote["delivery_address"], quote["lines"]
    kilograms = sum(line["weight_g"] * line["quantity"] for line in lines) // 1000
    ground = {"id": "ground", "name": "Ground", "price": 590 + 100 * kilograms}
    express = {"id": "express", "name": "Express", "price": 1290 + 200 * kilograms}
    response: dict[str, Any] = {"shipping_methods": [ground, express]}
    # Elsewhere, the shop's own tax rates apply.
    if ppm := TAX_PPM.get((address["country"], address.get("region"))):
        taxed = {line["sku"]: 0 if line["tax_category"] == "exempt" else ppm for line in lines}
        response["tax_rates"] = {"lines": taxed, "shipping": ppm}
    return response


class Hook(BaseHTTPRequestHandler):
    def is_signed(self, body: bytes) -> bool:
        sent_at = self.headers.get("webhook-timestamp", "")
        if not sent_at.isdecimal() or abs(time.time() - int(sent_at)) > 300:
            return False
        signed = f"{self.headers['webhook-id']}.{sent_at}.".encode() + body
        expected = b"v1," + base64.b64encode(hmac.digest(SECRET, signed, "sha256"))
        signatures = self.headers.get("webhook-signature", "").encode().split()
        return any(hmac.compare_digest(expected, signature) for signature in signatures)

    def do_POST(self) -> None:
        body = self.rfile.read(min(int(self.headers.get("content-length", 0)), 1_000_000))
        if not self.is_signed(body):
            self.send_error(401)
            return
        response = json.dumps(rates(json.loads(body))).encode()
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Hook).serve_forever()
