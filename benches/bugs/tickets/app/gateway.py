"""The client of the payment service."""
import json
import urllib.request

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def charge(batch: list[tuple[str, int]]) -> None:
    charges = [{"key": f"ticket-{purchase}", "purchase": purchase, "amount": amount} for purchase, amount in batch]
    with opener.open("http://payments:8001/charges", json.dumps(charges).encode(), timeout=3) as response:
        response.read()
