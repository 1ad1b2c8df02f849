# The table needs a nullable string column, event_id.
class Attempt < ActiveRecord::Base
  # These callbacks run inside the transaction. touch, update_column and update_all skip them.
  # after_save would miss the completion if another callback saved or reloaded the record first.
  around_create :add_event_on_completion
  around_update :add_event_on_completion

  private

  def add_event_on_completion
    saved = yield
    return unless saved && saved_change_to_completed_at?(from: nil)

    # A stored id wins, so that a double submit is not delivered twice.
    stored_id = self.class.unscoped.lock.where(id: id).pick(:event_id)
    update_column(:event_id, stored_id || "attempt-#{SecureRandom.hex(16)}")
    payload = {
      user: { id: learner_id, name: learner_name },
      lesson: { id: lesson_id, title: lesson_title },
      completed_at: completed_at.iso8601
    }
    OutboxEvent.create!(subscription_id: customer, event_id: event_id, payload: payload.to_json.b)
  end
end
