secret=whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw
id=event-1
now=$(date +%s)
body='{"user":{"ext_uid":"1234567890","id":"1","name":"Sample Sampleson","email":"sample@example.com","custom_fields":{"Custom Field Name":"Custom Field Value \u00e9"}},"lesson":{"id":"1000","title":"A Sample Lesson","retake_score":85},"score":0.875,"score_percent":87.5,"started_at":"2015-04-28T14:36:22.517Z","completed_at":"2015-04-28T14:36:24.839Z","via_path_id":"20","assigned_at":"2015-04-28T14:36:18.264Z","report_card_url":"https://example.com/report_cards/1"}'

key=$(printf %s "${secret#whsec_}" | base64 -d | od -An -v -tx1 | tr -d ' \n')
signature=$(printf %s "$id.$now.$body" | openssl dgst -sha256 -mac HMAC -macopt "hexkey:$key" -binary | base64)

curl -i http://localhost:8000 \
  -H 'Content-Type: application/json' \
  -H 'Authorization: Bearer your-token' \
  -H "webhook-id: $id" \
  -H 'webhook-sequence: 1' \
  -H "webhook-timestamp: $now" \
  -H "webhook-signature: v1,$signature" \
  -d "$body"
