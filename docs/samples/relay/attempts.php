<?php
// Call this after you save the completed attempt, between $db->beginTransaction() and $db->commit().
function addLessonEvent(PDO $db, array $attempt): void
{
    $payload = [
        'user' => ['id' => $attempt['learner_id'], 'name' => $attempt['learner_name']],
        'lesson' => ['id' => $attempt['lesson_id'], 'title' => $attempt['lesson_title']],
        'completed_at' => $attempt['completed_at']->format(DATE_ATOM),
    ];
    $insert = $db->prepare('INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES (?, ?, ?)');
    $insert->bindValue(1, $attempt['customer']);
    $insert->bindValue(2, "attempt-{$attempt['id']}");
    $insert->bindValue(3, json_encode($payload, JSON_THROW_ON_ERROR | JSON_INVALID_UTF8_SUBSTITUTE), PDO::PARAM_LOB);
    $insert->execute();
}
