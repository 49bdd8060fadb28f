require "redis"

# The worker's end of the queue. A request stays there until it is removed.
class Inbox
  def initialize
    @redis = Redis.new(host: "queue", timeout: 1)
  end

  # Waits for the oldest requests. The list can be empty.
  def oldest
    entries = @redis.xread("requests", "0", count: 100, block: 0).fetch("requests", [])
    entries.map { |entry, fields| fields.merge("entry" => entry) }
  end

  def remove(requests)
    @redis.xdel("requests", requests.map { |request| request["entry"] })
  end
end
