import os, time
from urllib import error, request


class NoRedirects(request.HTTPRedirectHandler):
    def redirect_request(self, *arguments):
        return None  # Following a redirect would turn the POST into a GET.


def send(subscription, event_id, lesson):
    url = f"{os.environ['WEBHOOK_URL'].rstrip('/')}/v1/subscriptions/{subscription}/events"
    headers = {"Content-Type": "application/json", "Idempotency-Key": event_id, "Authorization": f"Bearer {os.environ['WEBHOOK_KEY']}"}
    while True:
        try:
            with request.build_opener(NoRedirects).open(request.Request(url, lesson, headers), timeout=30) as response:
                status, body, retry_after = response.status, response.read(), None
        except error.HTTPError as response:
            status, body, retry_after = response.code, response.read(), response.headers["Retry-After"]
            if location := response.headers["Location"]:
                body = location.encode()
        except OSError:
            status, body, retry_after = None, None, None  # No response: retry.
        if (status == 202 and b'"receipt"' in body) or (status == 404 and b":subscription-not-found" in body):
            return status, body
        if status and status < 500 and status != 408 and not retry_after:
            raise RuntimeError(f"Not sent, so keep the event: {status} {body}")
        time.sleep(int(retry_after or 1))


print(*send("customer-1", "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2", open("lesson.json", "rb").read()))
