"""Writes the results of a playbook to the file $KITCHEN_ANSIBLE_REPORT, which report.rs reads."""
# Ansible has no type annotations before version 2.19, and the checker does not have it installed.
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import json
import os
import re
import time
from typing import Any

from ansible.inventory.manager import split_host_pattern
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: kitchen_report
type: aggregate
short_description: report results to the kitchen
description: Writes the result of each task to a file.
author: Banquet
"""

LONGEST_MESSAGE = 2000
HOST_SELECTION = re.compile(r"(?<![\w\[])(group_names|inventory_hostname|kitchen_(suite|roles))\b")


def list_failed_items(data: dict[str, Any]) -> list[dict[str, Any]]:
    items = data.get("results")
    if not isinstance(items, list):
        return []
    return [item for item in items if isinstance(item, dict) and item.get("failed")]


def find_exit_code(data: dict[str, Any]) -> int | None:
    failed = list_failed_items(data)
    if failed:
        return find_exit_code(failed[0])
    code = str(data.get("rc"))
    # A module may return anything as `rc`, and Windows has codes beyond 31 bits.
    return int(code) if re.fullmatch(r"-?[1-9][0-9]{0,8}", code) else None


def describe_failure(data: dict[str, Any]) -> str:
    failed = list_failed_items(data)
    if failed:
        return "\n".join(describe_failure(item) for item in failed)
    keys = ("msg", "assertion", "stderr", "stdout", "module_stderr", "module_stdout", "censored")
    parts = [str(data[key]).strip() for key in keys if data.get(key)]
    if data.get("rc"):
        parts.insert(0, f"exit code {data['rc']}")
    return "\n".join(parts) or "the task failed"


def unpack(result: Any) -> list[Any]:
    # The attributes became public in version 2.19.
    return [
        getattr(result, name) if hasattr(result, name) else getattr(result, f"_{name}")
        for name in ("host", "task", "result")
    ]


def is_false(condition: object) -> bool:
    return str(condition).strip().lower() in ("false", "no")


def describe_failure_rule(task: Any) -> str:
    """Says what decides whether the task fails."""
    if task.ignore_errors is True or any(is_false(it) for it in task.failed_when or []):
        return "never"
    return "condition" if task.failed_when or task.until else "module"


def was_deselected(task: Any, data: dict[str, Any]) -> bool:
    """Whether a skipped task is switched off, or meant for other hosts."""
    # Before version 2.15, the result does not name the condition.
    conditions = [data["false_condition"]] if "false_condition" in data else task.when
    return any(is_false(it) or HOST_SELECTION.search(str(it)) for it in conditions)


def match_hosts(inventory: Any, terms: list[str], *, ignore_limits: bool) -> set[str]:
    hosts = inventory.get_hosts(terms, ignore_limits=ignore_limits, ignore_restrictions=True)
    return {host.get_name() for host in hosts}


def find_foreign_hosts(inventory: Any, terms: list[str], first_hosts: set[str]) -> set[str]:
    """The hosts that a play asks for, but that the limit leaves out because they are not members.

    A group of the user's inventory may have real hosts beside members. The members stand for them.
    """
    members = {name for name, host in inventory.hosts.items() if "kitchen_suite" in host.vars}
    allowed = members | match_hosts(inventory, terms, ignore_limits=False)
    left_out = match_hosts(inventory, terms, ignore_limits=True) - allowed
    if not left_out:
        return set()
    foreign = left_out - first_hosts
    for term in terms:
        matched = match_hosts(inventory, [term], ignore_limits=True)
        if not term.startswith(("!", "&")) and not matched & allowed:
            foreign |= matched & left_out
    return foreign


def find_hidden_hosts(inventory: Any, terms: list[str], name: str) -> set[str]:
    """The hosts that a play misses because Ansible takes `name` for a host, and not for the group."""
    if name not in inventory.hosts or name not in inventory.groups:
        return set()
    # With a subscript, the name means the group.
    as_group = [f"{term}[0:]" if term == name else term for term in terms]
    return match_hosts(inventory, as_group, ignore_limits=False) - match_hosts(inventory, terms, ignore_limits=False)


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kitchen_report"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self) -> None:
        super().__init__()
        self._tasks: list[dict[str, Any]] = []
        self._started: dict[tuple[str, str], float] = {}
        # The hosts to which the items of a running loop were delegated.
        self._delegates: dict[tuple[str, str], set[str]] = {}
        self._last_play_id = ""
        self._play: Any = None
        # The hosts of the current play, or of its current batch if it has `serial`.
        self._batch: set[str] = set()
        self._has_more_batches = False
        self._fatal_hosts: set[str] = set()
        self._ran_out_of_hosts = False
        # The hosts before any `add_host`.
        self._first_hosts: set[str] = set()
        self._omissions: list[dict[str, Any]] = []

    def v2_playbook_on_start(self, playbook: Any) -> None:
        plays = playbook.get_plays()
        self._last_play_id = plays[-1]._uuid if plays else ""
        if plays:
            self._first_hosts = set(plays[0].get_variable_manager()._inventory.hosts)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._play = play
        self._batch = set()
        self._has_more_batches = bool(play.serial) or play._uuid != self._last_play_id
        self._record_omissions(play)

    def v2_playbook_on_no_hosts_remaining(self) -> None:
        self._ran_out_of_hosts = True

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        self._batch.add(host.get_name())
        self._started[host.get_name(), task._uuid] = time.monotonic()

    def v2_runner_on_ok(self, result: Any) -> None:
        self._record(result, "ok")

    def v2_runner_item_on_ok(self, result: Any) -> None:
        host, task, _ = unpack(result)
        if task.delegate_to:
            self._delegates.setdefault((host.get_name(), task._uuid), set()).add(task.delegate_to)

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._record(result, "skipped")

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._record(result, "ignored" if ignore_errors else "failed")

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._record(result, "unreachable")

    def v2_playbook_on_stats(self, stats: Any) -> None:
        failed = {host for host, count in stats.failures.items() if count > 0}
        unreachable = {host for host, count in stats.dark.items() if count > 0}
        self._mark_handled_failures(stats)
        lost = failed | unreachable
        is_batch_lost = bool(self._batch) and self._batch <= lost
        was_stopped = bool(lost) and (
            self._ran_out_of_hosts
            or bool(self._fatal_hosts & lost)
            or (is_batch_lost and self._has_more_batches)
        )
        with open(os.environ["KITCHEN_ANSIBLE_REPORT"], "w", encoding="utf-8") as report:
            json.dump({"tasks": self._tasks, "was_stopped": was_stopped, "omissions": self._omissions}, report)

    def _record_omissions(self, play: Any) -> None:
        inventory = play.get_variable_manager()._inventory
        terms = [str(term) for term in split_host_pattern(play.hosts)]
        found: list[tuple[str | None, set[str]]] = [(None, find_foreign_hosts(inventory, terms, self._first_hosts))]
        found += [(term, find_hidden_hosts(inventory, terms, term)) for term in terms]
        for name, hosts in found:
            omission = {"play": play.get_name().strip(), "hosts": sorted(hosts), "ambiguous_name": name}
            # A play with `serial` starts once for each batch.
            if hosts and omission not in self._omissions:
                self._omissions.append(omission)

    def _mark_handled_failures(self, stats: Any) -> None:
        """Only the totals show that `rescue` or `ignore_unreachable` has handled a failure."""
        counts = {"failed": dict(stats.failures), "unreachable": dict(stats.dark)}
        for task in reversed(self._tasks):
            remaining = counts.get(task["status"])
            if remaining is None:
                continue
            if remaining.get(task["host"], 0) > 0:
                remaining[task["host"]] -= 1
            else:
                task["status"] = "ignored"

    def _list_other_hosts(self, name: str, task: Any) -> list[str]:
        """The hosts for which the task stands besides the host `name`."""
        hosts = [task.delegate_to, *self._delegates.pop((name, task._uuid), ())]
        if task.run_once:
            inventory = self._play.get_variable_manager()._inventory
            hosts += [host.get_name() for host in inventory.get_hosts(self._play.hosts)]
        return sorted({str(host) for host in hosts if host})

    def _record(self, result: Any, status: str) -> None:
        host, task, data = unpack(result)
        name = host.get_name()
        has_failed = status not in ("ok", "skipped")
        if status in ("failed", "unreachable") and (task.run_once or task.any_errors_fatal):
            self._fatal_hosts.add(name)
        now = time.monotonic()
        self._tasks.append(
            {
                "host": name,
                "name": task.get_name().strip(),
                "action": str(task.action).rpartition(".")[2],
                "status": status,
                "run_once": bool(task.run_once),
                "other_hosts": self._list_other_hosts(name, task),
                "failure_rule": describe_failure_rule(task),
                "was_deselected": status == "skipped" and was_deselected(task, data),
                "changed": bool(data.get("changed")),
                "message": describe_failure(data)[:LONGEST_MESSAGE] if has_failed else None,
                "exit_code": find_exit_code(data),
                "seconds": now - self._started.pop((name, task._uuid), now),
            }
        )
