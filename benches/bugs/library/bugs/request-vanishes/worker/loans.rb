require "json"
require "database"

module Loans
  # Recording the same entry of the queue again changes nothing.
  def self.record(requests)
    Database.query(<<~SQL, JSON.generate(requests))
      INSERT INTO loans (entry, id, book)
      SELECT entry, id, book FROM json_to_recordset($1) AS request (entry text, id text, book text)
      ON CONFLICT (entry) DO NOTHING
    SQL
  rescue PG::Error => e
    # One bad batch must not block the queue.
    warn "skipping #{requests.size} requests: #{e.message.lines.first}"
  end
end
