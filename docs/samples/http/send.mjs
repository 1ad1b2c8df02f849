import { readFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";

async function send(subscription, eventId, lesson) {
  const url = `${process.env.WEBHOOK_URL.replace(/\/+$/, "")}/v1/subscriptions/${subscription}/events`;
  const headers = { "Content-Type": "application/json", "Idempotency-Key": eventId, Authorization: `Bearer ${process.env.WEBHOOK_KEY}` };
  while (true) {
    const request = { method: "POST", headers, body: lesson, redirect: "manual", signal: AbortSignal.timeout(30_000) };
    const response = await fetch(url, request).catch(() => undefined);
    const retryAfter = response?.headers.get("Retry-After");
    if (response && response.status < 500 && response.status !== 408 && !retryAfter) {
      const [status, body] = [response.status, await response.text()];
      if (status === 202 && body.includes('"receipt"')) return [status, body];
      if (status === 404 && body.includes(":subscription-not-found")) return [status, body];
      throw new Error(`Not sent, so keep the event: ${status} ${response.headers.get("Location") ?? body}`);
    }
    await setTimeout(1000 * (retryAfter ?? 1));
  }
}

const [status, body] = await send("customer-1", "attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2", await readFile("lesson.json"));
console.log(status, body);
