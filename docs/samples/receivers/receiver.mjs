import { createServer } from "node:http";
import { Webhook } from "standardwebhooks";

const webhook = new Webhook(process.env.WEBHOOK_SECRET);

createServer(async (request, response) => {
  let event;
  try {
    const chunks = [];
    for await (const chunk of request) chunks.push(chunk);
    event = webhook.verify(Buffer.concat(chunks), request.headers);
  } catch {
    return response.writeHead(401).end();
  }

  try {
    // Store the id, the sequence number and the event here, with await. Skip requests with a webhook-test header.
    // If you already have the id, don't process the event again, but do store the sequence number.
    const { "webhook-id": id, "webhook-sequence": sequence } = request.headers;
    // Other event types have no lesson, and may have no user.
    const summary = event.lesson ? `${event.user.name} completed ${event.lesson.title}` : event.type;
    console.log(`#${sequence} ${id}: ${summary}`);
    response.writeHead(204).end();
  } catch (error) {
    console.error(error);
    response.writeHead(500).end();
  }
}).listen(8000, "localhost");
