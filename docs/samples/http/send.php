<?php
function send(string $subscription, string $eventId, string $lesson): array
{
    $url = rtrim(getenv('WEBHOOK_URL'), '/') . "/v1/subscriptions/$subscription/events";
    $headers = ['Content-Type: application/json', "Idempotency-Key: $eventId", 'Authorization: Bearer ' . getenv('WEBHOOK_KEY')];
    $request = ['method' => 'POST', 'header' => $headers, 'content' => $lesson, 'timeout' => 30, 'ignore_errors' => true, 'follow_location' => 0];
    while (true) {
        $response = @fopen($url, 'r', false, stream_context_create(['http' => $request]));
        $responseHeaders = $response ? implode("\n", stream_get_meta_data($response)['wrapper_data']) : '';
        $status = (int) substr($responseHeaders, 9, 3);
        $hasRetryAfter = preg_match('/^Retry-After: (\d+)/im', $responseHeaders, $retryAfter);
        if ($status > 0 && $status < 500 && $status !== 408 && !$hasRetryAfter) {
            $body = stream_get_contents($response);
            $isAccepted = $status === 202 && str_contains($body, '"receipt"');
            if ($isAccepted || ($status === 404 && str_contains($body, ':subscription-not-found'))) {
                return [$status, $body];
            }
            $detail = preg_match('/^Location: (\S+)/im', $responseHeaders, $location) ? $location[1] : $body;
            throw new RuntimeException("Not sent, so keep the event: $status $detail");
        }
        sleep($hasRetryAfter ? (int) $retryAfter[1] : 1);
    }
}

echo implode(' ', send('customer-1', 'attempt-9f2c41d7e85b4a06b3d1c7a0e64f58b2', file_get_contents('lesson.json')));
