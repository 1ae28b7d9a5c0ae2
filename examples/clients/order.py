"""Holds a basket and marks it as paid: BAZAAR_TOKEN=… python3 order.py WEB-8812"""
import http.client, json, os, sys, time, urllib.error, urllib.request

SHOP = os.environ.get("BAZAAR_URL", "http://127.0.0.1:8080")


def call(method, path, body, key):
    """Repeats a request until the shop decides. All attempts have one key, so the shop carries it out only once."""
    headers = {"Authorization": f"Bearer {os.environ['BAZAAR_TOKEN']}", "Content-Type": "application/json", "Idempotency-Key": key}
    request = urllib.request.Request(SHOP + path, json.dumps(body).encode(), headers, method=method)
    for attempt in range(10):
        try:
            with urllib.request.urlopen(request, timeout=15) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as refusal:
            if refusal.code < 500 and refusal.code != 429:
                sys.exit(f"refused: {refusal.read().decode()}")
        except (OSError, http.client.HTTPException):
            pass  # The shop may have made the order, although no answer came.
        time.sleep(min(0.1 * 2**attempt, 5))
    sys.exit("no answer: run this again with the same reference")


reference = sys.argv[1]
order = call("POST", "/orders", {"lines": [{"name": "Tux", "quantity": 2}], "hold": 900, "reference": reference}, reference)
# Charge order["total"] here.
order = call("PATCH", f"/orders/{order['number']}", {"state": "placed"}, f"{reference}-paid")
print(order["number"], order["state"], order["total"])
