<?php
// PHP's default status is 200, even after a crash. Keep it at 500 until the event is stored.
http_response_code(500);
// Log errors instead of printing them, because the status cannot change after any output.
ini_set('display_errors', '0');
ini_set('log_errors', '1');

require 'vendor/autoload.php';

$webhook = new StandardWebhooks\Webhook(getenv('WEBHOOK_SECRET'));
try {
    $event = $webhook->verify(file_get_contents('php://input'), array_change_key_case(getallheaders()));
} catch (StandardWebhooks\Exception\WebhookVerificationException) {
    http_response_code(401);
    exit;
}

// Functions such as file_put_contents only warn when they fail.
set_error_handler(function ($level, $message) {
    if (error_reporting() & $level) {
        throw new ErrorException($message);
    }
}, E_WARNING | E_NOTICE);

// Store the id, the sequence number and the event here. Skip requests with a webhook-test header.
// If you already have the id, don't process the event again, but do store the sequence number.
[$id, $sequence] = [$_SERVER['HTTP_WEBHOOK_ID'], $_SERVER['HTTP_WEBHOOK_SEQUENCE']];
// Other event types have no lesson, and may have no user.
$summary = isset($event['lesson']) ? "{$event['user']['name']} completed {$event['lesson']['title']}" : $event['type'];
error_log("#$sequence $id: $summary");
http_response_code(204);
