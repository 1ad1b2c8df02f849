<?php
// Call this after you save the completed attempt, between $db->beginTransaction() and $db->commit().
// The table attempts needs a nullable text column, event_id.
function addLessonEvent(PDO $db, array $attempt): void
{
    // A stored id wins, so that a retry or a double submit is not delivered twice.
    $db->prepare('UPDATE attempts SET event_id = COALESCE(event_id, ?) WHERE id = ?')
        ->execute(['attempt-' . bin2hex(random_bytes(16)), $attempt['id']]);
    $payload = [
        'user' => ['id' => $attempt['learner_id'], 'name' => $attempt['learner_name']],
        'lesson' => ['id' => $attempt['lesson_id'], 'title' => $attempt['lesson_title']],
        'completed_at' => $attempt['completed_at']->format(DATE_ATOM),
    ];
    $insert = $db->prepare('INSERT INTO lesson_outbox (subscription_id, event_id, payload)
        VALUES (?, (SELECT event_id FROM attempts WHERE id = ?), ?)');
    $insert->bindValue(1, $attempt['customer']);
    $insert->bindValue(2, $attempt['id']);
    $insert->bindValue(3, json_encode($payload, JSON_THROW_ON_ERROR | JSON_INVALID_UTF8_SUBSTITUTE), PDO::PARAM_LOB);
    $insert->execute();
}
