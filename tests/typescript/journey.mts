// Continues the TypeScript example of docs/api.md, which creates the client and the subscription. Don't add casts.
const path = { id: "customer-1" };
await client.PUT("/v1/subscriptions/{id}", {
  params: { path },
  body: { pause: true, headers: { "X-Old": "old", "X-Kept": "kept" } },
});
const changed = await client.PUT("/v1/subscriptions/{id}", {
  params: { path },
  body: { headers: { "X-Old": null }, filter: null, oauth: null },
});
console.log(JSON.stringify(changed.data?.headers_set ?? changed.error));

const payload = {
  user: { id: "1", name: "Ann", custom_fields: { Department: "Sales", Teams: [1, { lead: null }] } },
  lesson: { id: "1000", title: "Safety" },
  completed_at: "2026-03-01T09:30:00Z",
  score_percent: null,
};
const sent = await client.POST("/v1/subscriptions/{id}/events", {
  params: { path, header: { "Idempotency-Key": "event-1" } },
  body: payload,
});
const batch = await client.POST("/v1/events", {
  body: { events: [{ subscription: path.id, event_id: "event-1", payload }] },
});
console.log(sent.data?.receipt, batch.data?.receipts[0].receipt);

const stored = await client.GET("/v1/subscriptions/{id}/events/{eventId}", {
  params: { path: { ...path, eventId: "event-1" } },
});
const user = stored.data?.payload.user;
if (user instanceof Object && "custom_fields" in user) {
  console.log(JSON.stringify(user.custom_fields));
}

const invalid = await client.PUT("/v1/subscriptions/{id}", { params: { path }, body: { callback_url: "nowhere" } });
console.log(invalid.error?.field);

// An export has null for a secret that cannot be decrypted, and an import sends it back.
type Schemas = import("./webhook-api.js").components["schemas"];
const exported: Schemas["ExportedSubscription"]["encrypted_secrets"] = { authorization: null };
const imported: Schemas["PutBody"] = { encrypted_secrets: exported };

// A transformation can give any JSON value.
const results: Schemas["Preview"]["result"][] = [{ learner: "1" }, [1], "text", null];
