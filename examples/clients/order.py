"""Reserves a cart and marks the order as paid: BAZAAR_TOKEN=… python3 order.py WEB-8812"""
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.request

SHOP_URL = os.environ.get("BAZAAR_URL", "http://127.0.0.1:8080")
MAX_ATTEMPTS = 10
RESERVATION_SECONDS = 900


def send(method, path, body, idempotency_key):
    """Retries until the shop accepts or rejects the request. All attempts share a key, so it's applied only once."""
    headers = {
        "Authorization": f"Bearer {os.environ['BAZAAR_TOKEN']}",
        "Content-Type": "application/json",
        "Idempotency-Key": idempotency_key,
    }
    request = urllib.request.Request(SHOP_URL + path, json.dumps(body).encode(), headers, method=method)

    may_have_happened = False
    for attempt in range(MAX_ATTEMPTS):
        try:
            with urllib.request.urlopen(request, timeout=15) as response:
                return json.load(response)["data"]
        except urllib.error.HTTPError as error:
            if error.code < 500 and error.code != 429:
                outcome = "outcome unknown" if may_have_happened else "rejected"
                sys.exit(f"{outcome}: {error.read().decode()}")
            may_have_happened |= error.code >= 500
        except (OSError, http.client.HTTPException):
            may_have_happened = True  # This attempt may succeed even if the shop rejects the next one.
        time.sleep(min(0.1 * 2**attempt, 5))

    sys.exit("no response: run this again with the same reference")


reference = sys.argv[1]
cart = {"lines": [{"name": "Tux", "quantity": 2}], "hold": RESERVATION_SECONDS, "reference": reference}
order = send("POST", "/orders", cart, reference)

# Charge order["total"] here, and pass on the ID and the amount that your payment provider reports.
payment = {"id": f"payment-{reference}", "amount": order["total"]}

paid = {"state": "placed", "payment": payment}
order = send("PATCH", f"/orders/{order['number']}", paid, f"paid-{payment['id']}")
print(order["number"], order["state"], order["total"])
