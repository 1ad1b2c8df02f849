# The model needs this field: event_id = models.CharField(max_length=128, null=True)
import json
import secrets
from django.db import connection, transaction


def complete_lesson(attempt):
    pk = attempt.pk
    try:
        with transaction.atomic():
            attempt.event_id = choose_event_id(attempt)
            attempt.save()
            add_event(attempt)
    except Exception:
        # A retry must keep the pk, because the commit may have succeeded. But SQLite
        # gives a rolled-back pk to the next attempt, which the retry would overwrite.
        if connection.vendor == "sqlite":
            attempt.pk = pk
        raise


def choose_event_id(attempt):
    # A stored id wins, so that a retry or a double submit is not delivered twice.
    new_id = f"attempt-{secrets.token_hex(16)}"
    row = type(attempt).objects.filter(pk=attempt.pk)
    row.filter(event_id=None).update(event_id=new_id)
    return row.values_list("event_id", flat=True).first() or new_id


def add_event(attempt):
    payload = {
        "user": {"id": attempt.learner_id, "name": attempt.learner_name},
        "lesson": {"id": attempt.lesson_id, "title": attempt.lesson_title},
        "completed_at": attempt.completed_at.isoformat(),  # Needs a time zone: USE_TZ = True.
    }
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO lesson_outbox (subscription_id, event_id, payload) VALUES (%s, %s, %s)",
            [attempt.customer, attempt.event_id, json.dumps(payload).encode()],
        )
