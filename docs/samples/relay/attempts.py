import json
from django.db import connection, transaction


@transaction.atomic
def complete_lesson(attempt):
    attempt.save()
    payload = {
        "user": {"id": attempt.learner_id, "name": attempt.learner_name},
        "lesson": {"id": attempt.lesson_id, "title": attempt.lesson_title},
        "completed_at": attempt.completed_at.isoformat(),  # Needs a time zone: USE_TZ = True.
    }
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES (%s, %s, %s)",
            [attempt.customer, f"attempt-{attempt.pk}", json.dumps(payload).encode()],
        )
