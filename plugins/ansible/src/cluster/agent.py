"""Runs Ansible's commands on a member, one at a time, until its input ends.

agent.rs describes the protocol. This must work with Python 3.6.
"""

import _thread
import binascii
import contextlib
import os
import select
import signal
import subprocess
import sys
import time

CHUNK_BYTES = 48 << 10
# At most this many chunks of standard error are read after the command has ended.
LAST_CHUNKS = 32
PR_SET_CHILD_SUBREAPER = 36


def send(line: bytes) -> None:
    sys.stdout.buffer.write(line + b"\n")
    sys.stdout.buffer.flush()


def read_file(path: str) -> bytes:
    try:
        with open(path, "rb") as file:
            return file.read()
    except OSError:
        return b""


def feed(pipe: int, data: bytes) -> None:
    with contextlib.suppress(BrokenPipeError), open(pipe, "wb") as file:
        file.write(data)


def kill_session(session: int) -> None:
    """Daemons have a session of their own, and stay."""
    with contextlib.suppress(OSError):
        os.killpg(session, signal.SIGKILL)
    of_other_users = []
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            if os.getsid(pid) == session:
                try:
                    os.kill(pid, signal.SIGKILL)
                except PermissionError:
                    of_other_users.append(str(pid))
    if of_other_users:
        command = ["sudo", "-n", "sh", "-c", 'kill -9 "$@"', "sh", *of_other_users]
        with contextlib.suppress(OSError, subprocess.TimeoutExpired):
            subprocess.run(command, stderr=subprocess.DEVNULL, timeout=30, check=False)


def adopt_orphans() -> None:
    """Process 1 of a container may be a server that takes a killed orphan for a crash of its own."""
    with contextlib.suppress(ImportError, OSError, AttributeError):
        import ctypes

        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def collect_children() -> None:
    """Gives up after a second, because a daemon may be among them."""
    deadline = time.monotonic() + 1
    with contextlib.suppress(ChildProcessError):
        while time.monotonic() < deadline:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.005)


def forward(pipe: int, letter: bytes) -> bool:
    """Returns false at the end of the pipe."""
    chunk = os.read(pipe, CHUNK_BYTES)
    if chunk:
        send(letter + binascii.b2a_base64(chunk, newline=False))
    return bool(chunk)


def follow(process: "subprocess.Popen[bytes]", stdout: int, stderr: int) -> int:
    """Forwards the output, and returns the exit code. A daemon may keep standard error open."""
    pipes = {stdout: b"O", stderr: b"E"}
    while stdout in pipes or (pipes and process.poll() is None):
        for pipe in select.select(list(pipes), [], [], None if stdout in pipes else 0.02)[0]:
            if not forward(pipe, pipes[pipe]):
                del pipes[pipe]
    for _ in range(LAST_CHUNKS):
        if not (select.select([stderr], [], [], 0)[0] and forward(stderr, b"E")):
            break
    code = process.wait()
    return code if code >= 0 else 128 - code


class Agent:
    def __init__(self) -> None:
        # Python adds LC_CTYPE to os.environ.
        with open("/proc/self/environ", "rb") as file:
            variables = [entry.partition(b"=") for entry in file.read().split(b"\0")]
        self.environment = {name: value for name, _, value in variables if name}
        self.directory = os.getcwd()
        os.chdir("/")
        # The session of the running command, or 0.
        self.session = 0
        self.stopping = _thread.allocate_lock()

    def serve(self) -> None:
        login = self.read_login()
        send(b"ready")
        for line in iter(sys.stdin.buffer.readline, b""):
            if line == b"\n":
                send(b"ready" if self.read_login() == login else b"outdated")
                continue
            sizes = [int(word) for word in line.split()]
            command, data = (sys.stdin.buffer.read(size) for size in sizes)
            if [len(command), len(data)] == sizes:
                self.start(command, data)

    def read_login(self) -> object:
        """If this changes, a new process could get other groups or another home directory."""
        return read_file("/etc/passwd"), read_file("/etc/group"), os.path.isdir(self.directory)

    def start(self, command: bytes, data: bytes) -> None:
        stdin, stdout, stderr = os.pipe(), os.pipe(), os.pipe()
        process = subprocess.Popen(
            [b"sh", b"-c", command],
            stdin=stdin[0],
            stdout=stdout[1],
            stderr=stderr[1],
            cwd=self.directory,
            env=self.environment,
            start_new_session=True,
        )
        self.session = process.pid
        for pipe in stdin[0], stdout[1], stderr[1]:
            os.close(pipe)
        _thread.start_new_thread(feed, (stdin[1], data))
        _thread.start_new_thread(self.finish, (process, stdout[0], stderr[0]))

    def finish(self, process: "subprocess.Popen[bytes]", stdout: int, stderr: int) -> None:
        try:
            code = follow(process, stdout, stderr)
            self.session = 0
            os.close(stdout)
            os.close(stderr)
            send(b"x%d" % code)
        except Exception:
            self.stop()

    def stop(self) -> None:
        # The other thread may call this too, and must not exit meanwhile.
        self.stopping.acquire()
        session = self.session
        if session:
            adopt_orphans()
            kill_session(session)
            collect_children()
        os._exit(0)


def main() -> None:
    # A task may end all processes of Python.
    signal.signal(signal.SIGTERM, lambda *_: None)
    with contextlib.suppress(OSError), open("/proc/self/comm", "wb") as name:
        name.write(b"kitchen-agent")
    agent = Agent()
    try:
        agent.serve()
    except OSError as error:
        send(b"f" + ascii(error).encode())
    finally:
        agent.stop()


main()
