import os, time
from urllib import error, request


def send(subscription, event_id, lesson):
    url = f"{os.environ['WEBHOOK_URL']}/v1/subscriptions/{subscription}/events"
    headers = {"Content-Type": "application/json", "Idempotency-Key": event_id, "Authorization": f"Bearer {os.environ['WEBHOOK_KEY']}"}
    while True:
        retry_after = None
        try:
            with request.urlopen(request.Request(url, lesson, headers), timeout=30) as response:
                return response.status, response.read()
        except error.HTTPError as response:
            retry_after = response.headers["Retry-After"]
            if response.code < 500 and response.code != 408 and not retry_after:
                return response.code, response.read()
        except OSError:
            pass  # No response: retry.
        time.sleep(int(retry_after or 1))


print(*send("customer-1", "attempt-4711", open("lesson.json", "rb").read()))
