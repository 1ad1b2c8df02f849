class Attempt < ActiveRecord::Base
  # Unlike after_commit, after_create runs inside the transaction.
  after_create do
    payload = {
      user: { id: learner_id, name: learner_name },
      lesson: { id: lesson_id, title: lesson_title },
      completed_at: completed_at.iso8601
    }
    OutboxEvent.create!(subscription_id: customer, event_id: "attempt-#{id}", payload: payload.to_json.b)
  end
end
