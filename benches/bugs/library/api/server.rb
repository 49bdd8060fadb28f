require "webrick"
require "database"
require_relative "pid_file"
require_relative "requests"

class Desk < WEBrick::HTTPServlet::AbstractServlet
  def service(request, response)
    response.content_type = "text/plain"
    response.keep_alive = false
    response.status, response.body = route("#{request.request_method} #{request.path}".force_encoding("UTF-8"))
  rescue StandardError => e
    warn "#{request.request_method} #{request.path}: #{e.class}: #{e.message.lines.first}"
    response.status = 503
    response.body = "try again later\n"
  end

  private

  def route(line)
    case line
    when "GET /health"
      [200, "ok\n"]
    when %r{\APUT /books/(?<book>[\w-]{1,64})/loans/(?<id>[\w-]{1,64})\z}
      Requests.add($~[:id], $~[:book])
      [202, "accepted\n"]
    when %r{\AGET /loans/(?<id>[\w-]{1,64})\z}
      [200, Database.query("SELECT due FROM loans WHERE id = $1", $~[:id]).empty? ? "not lent\n" : "lent\n"]
    when "GET /loans"
      [200, Database.query("SELECT id FROM loans ORDER BY entry").map { |(id)| "#{id}\n" }.join]
    else
      [404, "not found\n"]
    end
  end
end

PidFile.claim
trap("TERM") do
  PidFile.release
  exit!(0)
end

server = WEBrick::HTTPServer.new(BindAddress: "0.0.0.0", Port: 8000, ServerName: "api", AccessLog: [])
server.mount("/", Desk)
server.start
