require "redis"

# The requests for a loan, which wait in the queue for the worker.
module Requests
  ATTEMPTS = 5
  ADD_ONCE = <<~LUA
    if redis.call("SET", KEYS[2], 1, "NX", "EX", 86400) then
      redis.call("XADD", KEYS[1], "*", "id", ARGV[1], "book", ARGV[2])
    end
  LUA

  def self.add(id, book)
    with_queue do |redis|
      @script ||= redis.script(:load, ADD_ONCE)
      redis.evalsha(@script, keys: ["requests", "seen:#{id}"], argv: [id, book])
    end
  end

  def self.with_queue
    1.upto(ATTEMPTS) do |attempt|
      redis = Redis.new(host: "queue", timeout: 1, reconnect_attempts: 0)
      return yield redis
    rescue Redis::BaseConnectionError, SocketError, SystemCallError => e
      raise if attempt == ATTEMPTS

      warn "queue: #{e.message}; trying again"
      sleep 0.1
    ensure
      redis&.close
    end
  end
end
