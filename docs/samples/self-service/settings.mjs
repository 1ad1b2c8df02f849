// A platform's page "Settings → Webhooks". Needs Node.js 26, and WEBHOOK_URL and WEBHOOK_KEY (an application key).
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { DatabaseSync } from "node:sqlite";
import { text } from "node:stream/consumers";

const { WEBHOOK_URL, WEBHOOK_KEY, PORT = 3000 } = process.env;
const origin = `http://127.0.0.1:${PORT}`;

const db = new DatabaseSync("platform.db", { timeout: 5000 });
db.exec(`
  CREATE TABLE IF NOT EXISTS webhook_endpoints (customer text, subscription_id text, PRIMARY KEY (customer, subscription_id));
  CREATE TABLE IF NOT EXISTS attempts (event_id text PRIMARY KEY, customer text, completed_at text)`);

// Stands in for your own sign-in. Let only a customer's administrators open this page.
const sessions = new Map(["acme", "globex"].map(customer =>
  [randomUUID(), { customer, user: `admin@${customer}.example`, csrf: randomUUID() }]));

async function api(method, path, body) {
  const response = await fetch(`${WEBHOOK_URL}/v1/subscriptions/${path}`, {
    method,
    headers: { Authorization: `Bearer ${WEBHOOK_KEY}`, "Content-Type": "application/json" },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(15_000),
  });
  const json = await response.json();
  if (!response.ok) throw Object.assign(new Error(json.detail), { status: response.status, type: json.type });
  return json;
}

const listIds = customer =>
  db.prepare("SELECT subscription_id FROM webhook_endpoints WHERE customer = ? ORDER BY rowid").all(customer)
    .map(row => row.subscription_id);

// Returns null if an operator has removed the subscription, or has given it to another customer.
async function read(customer, id) {
  try {
    const subscription = await api("GET", id);
    return subscription.customer === customer ? subscription : null;
  } catch (error) {
    if (error.type?.endsWith("subscription-not-found")) return null;
    throw error;
  }
}

async function add(customer, name, url) {
  const id = randomUUID();
  await api("PUT", id, { customer, name, callback_url: url });
  const { secret } = await api("POST", `${id}/secret`);
  // The row comes last, so a subscription that is only half set up gets no lessons.
  db.prepare("INSERT INTO webhook_endpoints VALUES (?, ?)").run(customer, id);
  return { id, secret };
}

async function remove(customer, id) {
  if (await read(customer, id)) await api("DELETE", id);
  db.prepare("DELETE FROM webhook_endpoints WHERE customer = ? AND subscription_id = ?").run(customer, id);
}

function completeLesson(customer) {
  const [event_id, completed_at] = [randomUUID(), new Date().toISOString()];
  const lesson = { user: { id: "1", name: "Sample Sampleson" }, lesson: { id: "1000", title: "A Sample Lesson" }, completed_at };
  db.exec("BEGIN IMMEDIATE");
  try {
    db.prepare("INSERT INTO attempts VALUES (?, ?, ?)").run(event_id, customer, completed_at);
    db.prepare(`
INSERT INTO lesson_outbox (subscription_id, event_id, payload)
SELECT subscription_id, :event_id, :payload FROM webhook_endpoints WHERE customer = :customer
    `).run({ event_id, payload: Buffer.from(JSON.stringify(lesson)), customer });
    db.exec("COMMIT");
  } finally {
    if (db.isTransaction) db.exec("ROLLBACK");
  }
}

// Carries out a form. Returns the URL to redirect to, if that is not the page itself.
async function act(session, form) {
  const { customer, user } = session;
  const [action, id] = [form.get("action"), form.get("id")];
  if (action === "add") {
    const { secret } = await add(customer, form.get("name"), form.get("url"));
    session.notice = `Copy the signing secret now, because it is shown only once: ${secret}`;
    return;
  }
  if (action === "lesson") {
    completeLesson(customer);
    session.notice = "The lesson was completed.";
    return;
  }

  // The key reaches every customer's subscriptions, so an id from the request must be checked.
  if (!listIds(customer).includes(id)) throw Object.assign(new Error("This endpoint does not exist."), { status: 404 });
  if (action === "delete") return remove(customer, id);
  if (!await read(customer, id)) throw Object.assign(new Error("This endpoint was removed."), { status: 404 });
  if (action === "pause") await api("POST", `${id}/customer-pause`);
  if (action === "resume") session.notice = (await api("DELETE", `${id}/customer-pause`)).warning;
  if (action === "open") {
    const { link } = await api("POST", `${id}/link`, { valid_for: "00:01:00", return_url: `${origin}/`, actor: user });
    return link;
  }
}

const escape = value => String(value ?? "").replace(/[&<>"']/g, character => `&#${character.charCodeAt(0)};`);

async function render(session) {
  const form = fields => `<form method="post"><input type="hidden" name="csrf" value="${session.csrf}">${fields}</form>`;
  const button = (action, label) => `<button name="action" value="${action}">${label}</button>`;
  const endpoints = await Promise.all(listIds(session.customer).map(async id => {
    const { name, callback_url, paused_by, status = "cancelled" } = await read(session.customer, id) ?? {};
    const pause = paused_by?.includes("customer") ? button("resume", "Resume") : button("pause", "Pause");
    return form(`<fieldset><legend>${escape(name ?? id)}</legend><input type="hidden" name="id" value="${escape(id)}">
      <p>${escape(callback_url)}<br>Status: ${escape(status)}</p>
      ${status === "cancelled" ? "" : `${button("open", "Open")} ${pause}`}
      <details><summary>Delete</summary>Queued events will not be delivered. ${button("delete", "Delete endpoint")}</details>
      </fieldset>`);
  }));
  const { notice } = session;
  session.notice = undefined;
  return `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Webhooks</title>
    <main style="overflow-wrap: anywhere"><h1>Webhooks</h1><p>${escape(notice)}</p>${endpoints.join("")}
    ${form(`<h2>Add an endpoint</h2><p><label>Name <input name="name" required></label></p>
      <p><label>URL <input name="url" type="url" required></label></p><p>${button("add", "Add")}</p>`)}
    ${form(button("lesson", "Complete a sample lesson"))}</main>`;
}

async function handle(request, response) {
  const signIn = new URL(request.url, origin).searchParams.get("session");
  if (sessions.has(signIn)) {
    return response.writeHead(303, { "Set-Cookie": `session=${signIn}; HttpOnly; SameSite=Lax`, Location: "/" }).end();
  }

  const session = sessions.get(request.headers.cookie?.match(/(?:^|; )session=([^;]+)/)?.[1]);
  if (!session) return response.writeHead(401).end("Open a link that the sample has printed.");
  if (request.url !== "/") return response.writeHead(404).end();
  if (request.method !== "POST") {
    const page = await render(session);
    return response.writeHead(200, { "Content-Type": "text/html; charset=utf-8", "Cache-Control": "no-store" }).end(page);
  }

  if (!(request.headers["content-length"] < 16_384)) return response.writeHead(413).end();
  const form = new URLSearchParams(await text(request));
  if (form.get("csrf") !== session.csrf) return response.writeHead(403).end();
  let next;
  try {
    next = await act(session, form);
  } catch (error) {
    if (![404, 409, 422].includes(error.status)) throw error;
    session.notice = error.message;
  }
  response.writeHead(303, { Location: next ?? "/" }).end();
}

createServer((request, response) => handle(request, response).catch(error => {
  console.error(error);
  response.writeHead(500).end("Something went wrong. Try again.");
})).listen(PORT, "127.0.0.1", () => {
  for (const [id, { customer }] of sessions) console.log(`${customer}: ${origin}/?session=${id}`);
});
