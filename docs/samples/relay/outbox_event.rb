class OutboxEvent < ActiveRecord::Base
  self.table_name = "lesson_outbox"
end
