import json
from django.db import connection, transaction


def complete_lesson(attempt):
    pk = attempt.pk
    try:
        with transaction.atomic():
            attempt.save()
            add_event(attempt)
    except Exception:
        # A retry must keep the id, because the commit may have succeeded. But SQLite
        # gives a rolled-back id to the next attempt, which the retry would overwrite.
        if connection.vendor == "sqlite":
            attempt.pk = pk
        raise


def add_event(attempt):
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
