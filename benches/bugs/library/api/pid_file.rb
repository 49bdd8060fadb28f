# Keeps a second server from starting in the same container.
module PidFile
  PATH = "/tmp/api.pid"

  def self.claim
    @file = File.open(PATH, File::WRONLY | File::CREAT)
    abort "A server is already running. Check #{PATH}." unless @file.flock(File::LOCK_EX | File::LOCK_NB)
    @file.truncate(0)
    @file.syswrite("#{Process.pid}\n")
  end

  def self.release
    File.delete(PATH)
  end
end
