"""An Ansible connection that runs commands through the transports of the kitchen.

bridge.rs describes the protocol.
"""
# Ansible has no type annotations before version 2.19, and the checker does not have it installed.
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import base64
import io
import json
import os
import shlex
import socket
from typing import IO

from ansible.errors import AnsibleConnectionFailure, AnsibleError, AnsibleFileNotFound
from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: kitchen
short_description: run commands through the transport of a member
description: Runs commands through the transport of a member of the cluster.
author: Banquet
options:
  suite:
    description: The suite of the member.
    type: str
    vars: [{name: kitchen_suite}]
  pipelining:
    description: Sends modules as input, without a temporary file.
    type: bool
    default: true
    vars: [{name: ansible_pipelining}]
"""

OUTPUT_MARKER = b"-- output --"
UPLOAD_CHUNK_BYTES = 8 << 20


class Answer:
    """Collects the lines of an answer, and writes the decoded output to `stdout`."""

    def __init__(self, stdout: IO[bytes]) -> None:
        self.stdout = stdout
        self.stderr = b""
        self.user = ""
        self.exit_code: int | None = None
        self._has_begun = False
        self._pending = b""

    def add_line(self, letter: bytes, text: bytes) -> None:
        if letter == b"o" and self._has_begun:
            self._pending += text.strip()
            whole = len(self._pending) // 4 * 4
            self.stdout.write(base64.b64decode(self._pending[:whole]))
            self._pending = self._pending[whole:]
        elif letter == b"o":
            self._has_begun = text.strip() == OUTPUT_MARKER
        elif letter == b"e":
            self.stderr += text + b"\n"
        elif letter == b"O":
            self.stdout.write(base64.b64decode(text))
        elif letter == b"E":
            self.stderr += base64.b64decode(text)
        elif letter == b"u":
            self.user = text.decode()
        elif letter == b"x":
            self.exit_code = int(text)
        else:
            raise AnsibleConnectionFailure(text.decode(errors="replace"))


class Connection(ConnectionBase):
    transport = "kitchen"
    has_pipelining = True
    has_tty = False

    @property
    def default_user(self) -> str:
        """Ansible leaves out sudo if this user is already the one that a task becomes."""
        return self._request({"operation": "user"}, io.BytesIO()).user

    def _connect(self) -> Connection:
        self._connected = True
        return self

    def close(self) -> None:
        self._connected = False

    def reset(self) -> None:
        self._request({"operation": "reset"}, io.BytesIO())

    def exec_command(
        self, cmd: str, in_data: bytes | None = None, sudoable: bool = True
    ) -> tuple[int | None, bytes, bytes]:
        stdout = io.BytesIO()
        password = self._become_password(cmd) if sudoable else b""
        answer = self._run(cmd, stdout, password + (in_data or b""))
        return answer.exit_code, stdout.getvalue(), answer.stderr

    def put_file(self, in_path: str, out_path: str) -> None:
        if not os.path.exists(in_path):
            raise AnsibleFileNotFound(f"file or module does not exist: {in_path}")
        with open(in_path, "rb") as source:
            redirection = ">"
            while (chunk := source.read(UPLOAD_CHUNK_BYTES)) or redirection == ">":
                self._transfer(f"cat {redirection} {shlex.quote(out_path)}", io.BytesIO(), chunk)
                redirection = ">>"

    def fetch_file(self, in_path: str, out_path: str) -> None:
        try:
            with open(out_path, "wb") as target:
                self._transfer(f"cat < {shlex.quote(in_path)}", target)
        except AnsibleError:
            os.remove(out_path)
            raise

    def _become_password(self, command: str) -> bytes:
        """A transport cannot answer a prompt, so the password goes before the input if it is needed."""
        if not (self.become and self.become.expect_prompt() and self.become.success in command):
            return b""
        probe = "sudo -k -n true" if self.become.name == "sudo" else 'test "$(id -u)" = 0'
        if self._run(probe, io.BytesIO()).exit_code == 0:
            return b""
        return f"{self.become.get_option('become_pass')}\n".encode()

    def _transfer(self, command: str, stdout: IO[bytes], data: bytes = b"") -> None:
        answer = self._run(command, stdout, data)
        if answer.exit_code != 0:
            raise AnsibleError(f"`{command}` failed: {answer.stderr.decode(errors='replace')}")

    def _run(self, command: str, stdout: IO[bytes], data: bytes = b"") -> Answer:
        header = {"operation": "exec", "command": command, "input_length": len(data)}
        return self._request(header, stdout, data)

    def _request(self, header: dict[str, object], stdout: IO[bytes], data: bytes = b"") -> Answer:
        answer = Answer(stdout)
        line = json.dumps({"suite": self.get_option("suite"), **header}) + "\n"
        try:
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(os.environ["KITCHEN_ANSIBLE_SOCKET"])
                client.sendall(line.encode() + data)
                with client.makefile("rb") as lines:
                    for received in lines:
                        answer.add_line(received[:1], received[1:-1])
        except OSError as error:
            raise AnsibleConnectionFailure(f"cannot reach the kitchen: {error}") from error
        if answer.exit_code is None:
            raise AnsibleConnectionFailure("the kitchen closed the connection")
        return answer
