require_relative "inbox"
require_relative "loans"

trap("TERM") { exit!(0) }

inbox = Inbox.new
warn "waiting for requests"
loop do
  requests = inbox.oldest
  next if requests.empty?

  Loans.record(requests)
  inbox.remove(requests)
rescue StandardError => e
  warn "#{e.class}: #{e.message.lines.first}"
  sleep 0.5
end
