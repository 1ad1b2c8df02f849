# Creates the outbox's tables on PostgreSQL, MySQL, MariaDB or SQLite.
class CreateLessonOutbox < ActiveRecord::Migration[6.1]
  # A relay that has already run has created the same tables.
  def up
    create_outbox unless table_exists?(:lesson_outbox)
    create_kept unless table_exists?(:lesson_outbox_kept)
  end

  def down
    drop_table :lesson_outbox_kept
    drop_table :lesson_outbox
  end

  private

  def create_outbox
    create_table :lesson_outbox do |t|
      event_columns t
      t.text :reason, **ascii
      time_column t, :expires_at
      if mysql?
        t.index [:expires_at, :id, :subscription_id], name: "lesson_outbox_waiting"
      else
        t.index [:id, :subscription_id], name: "lesson_outbox_waiting", where: "expires_at IS NULL"
      end
    end
    revoke_public_access :lesson_outbox
  end

  def create_kept
    # A kept row has the id of its outbox row, so this table generates no ids.
    create_table :lesson_outbox_kept, id: (sqlite? ? :integer : :bigint), default: nil do |t|
      event_columns t
      t.column :accepted, (sqlite? ? :integer : :boolean), null: false
      time_column t, :received_at, mysql_precision: 3, null: false
      t.index (mysql? || sqlite? ? [:received_at] : [:received_at, :id]), name: "lesson_outbox_kept_received"
    end
    revoke_public_access :lesson_outbox_kept
  end

  # Supabase opens every new table to the roles of its public API.
  def revoke_public_access(table)
    return if mysql? || sqlite?

    roles = connection.select_values("SELECT rolname FROM pg_roles WHERE rolname IN ('anon', 'authenticated')")
    roles.each { |role| execute "REVOKE ALL ON #{table} FROM #{role}" }
  end

  def event_columns(table)
    # MySQL's default collation would merge ids that differ in case.
    string_column table, :subscription_id, 128, null: false, **ascii(collation: "ascii_bin")
    string_column table, :event_id, 128, null: false, **ascii(collation: "ascii_bin")
    # MySQL's default blob holds 64 KiB, so a larger payload would roll back its lesson.
    table.column :payload, (mysql? ? :mediumblob : :binary), null: false
    string_column table, :trace_parent, 55, **ascii
  end

  def string_column(table, name, limit, **options)
    return table.text(name, **options) if sqlite?

    table.string name, limit: limit, **options
  end

  def time_column(table, name, mysql_precision: nil, **options)
    return table.datetime(name, precision: mysql_precision, **options) if mysql?

    table.column name, (sqlite? ? :text : :timestamptz), **options
  end

  def ascii(**options)
    mysql? ? { charset: "ascii", **options } : {}
  end

  def mysql?
    connection.adapter_name.match?(/mysql|trilogy/i)
  end

  def sqlite?
    connection.adapter_name.match?(/sqlite/i)
  end
end
