import os
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from standardwebhooks import Webhook, WebhookVerificationError

webhook = Webhook(os.environ["WEBHOOK_SECRET"])


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            event = webhook.verify(body, dict(self.headers))
        except WebhookVerificationError:
            return self.respond(401)

        try:
            # Store the id, the sequence number and the event here. Skip requests with a webhook-test header.
            # If you already have the id, don't process the event again, but do store the sequence number.
            event_id, sequence = self.headers["webhook-id"], self.headers["webhook-sequence"]
            # Other event types have no lesson, and may have no user.
            summary = f"{event['user']['name']} completed {event['lesson']['title']}" if "lesson" in event else event["type"]
            print(f"#{sequence} {event_id}: {summary}", flush=True)
        except Exception:
            traceback.print_exc()
            return self.respond(500)

        self.respond(204)

    def respond(self, status):
        self.send_response(status)
        self.end_headers()


ThreadingHTTPServer(("localhost", 8000), Receiver).serve_forever()
