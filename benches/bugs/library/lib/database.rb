require "pg"

module Database
  TIMEOUT = 3

  # Runs one statement on a connection of its own, and returns the rows.
  def self.query(sql, *params)
    connection = PG.connect(host: "db", user: "postgres", connect_timeout: 2, sslmode: "disable", gssencmode: "disable")
    connection.send_query_params(sql, params)
    rows = nil
    loop do
      raise PG::ConnectionBad, "db did not answer within #{TIMEOUT} s" unless connection.block(TIMEOUT)

      result = connection.get_result or return rows
      rows = result.check.values
    end
  ensure
    connection&.close
  end
end
