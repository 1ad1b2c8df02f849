class Attempt < ActiveRecord::Base
  # Unlike after_commit, after_save runs inside the transaction. update_column and update_all skip it.
  after_save if: -> { saved_change_to_completed_at?(from: nil) } do
    payload = {
      user: { id: learner_id, name: learner_name },
      lesson: { id: lesson_id, title: lesson_title },
      completed_at: completed_at.iso8601
    }
    OutboxEvent.create!(subscription_id: customer, event_id: "attempt-#{id}", payload: payload.to_json.b)
  end
end
