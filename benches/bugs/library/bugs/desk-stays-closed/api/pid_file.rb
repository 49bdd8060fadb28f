# Keeps a second server from starting in the same container.
module PidFile
  PATH = "/tmp/api.pid"

  def self.claim
    abort "A server is already running. Check #{PATH}." if File.exist?(PATH)
    File.write(PATH, "#{Process.pid}\n")
  end

  def self.release
    File.delete(PATH)
  end
end
