import { readFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";

async function send(subscription, eventId, lesson) {
  const url = `${process.env.WEBHOOK_URL}/v1/subscriptions/${subscription}/events`;
  const headers = { "Content-Type": "application/json", "Idempotency-Key": eventId, Authorization: `Bearer ${process.env.WEBHOOK_KEY}` };
  while (true) {
    const request = { method: "POST", headers, body: lesson, signal: AbortSignal.timeout(30_000) };
    const response = await fetch(url, request).catch(() => undefined);
    const retryAfter = response?.headers.get("Retry-After");
    if (response && response.status < 500 && response.status !== 408 && !retryAfter) return response;
    await setTimeout(1000 * (retryAfter ?? 1));
  }
}

const response = await send("customer-1", "attempt-4711", await readFile("lesson.json"));
console.log(response.status, await response.text());
