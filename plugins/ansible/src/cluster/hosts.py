"""Gives each member its facts of earlier steps, and a group with its name. facts.rs stores the facts.

A fact cache or an inventory could do the same, but would change playbooks that work without them:
`gathering = smart` would use old facts, and the result of `package_facts` would hide a variable `packages`.
"""
# Ansible has no type annotations before version 2.19, and the checker does not have it installed.
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.inventory.group import Group
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.callback import CallbackBase
from ansible.utils.unsafe_proxy import wrap_var

DOCUMENTATION = """
name: kitchen_hosts
type: aggregate
short_description: facts and groups of the kitchen's members
description: Restores and saves facts, and adds a group for each suite.
author: Banquet
"""


def is_gathered(name: str) -> bool:
    return name.startswith("ansible_")


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kitchen_hosts"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self) -> None:
        super().__init__()
        self._directory = Path(os.environ["KITCHEN_ANSIBLE_FACTS"])
        self._earlier: dict[str, dict[str, Any]] = json.loads((self._directory / "earlier.json").read_bytes())
        self._keeps_facts = constants.CACHE_PLUGIN.rpartition(".")[2] == "memory"
        self._cacheable: set[str] = set()
        self._manager: Any = None
        self._variable_directories: list[Path] = []

    def v2_playbook_on_start(self, playbook: Any) -> None:
        plays = playbook.get_plays()
        if not plays:
            return
        self._manager = plays[0].get_variable_manager()
        sources = [Path(source) for source in self._manager._inventory._sources]
        directories = [source if source.is_dir() else source.parent for source in sources]
        directories += [Path(play._included_path or playbook._basedir) for play in plays]
        self._variable_directories = [directory / "group_vars" for directory in directories]
        self._add_groups()
        for suite, facts in self._earlier.items():
            if facts and self._keeps_facts:
                # Text from a machine must not become a template.
                self._manager.set_host_facts(suite, wrap_var(facts))

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        # `meta: refresh_inventory` removes them.
        self._add_groups()
        if str(task.action).endswith("set_fact") and boolean(task.args.get("cacheable"), strict=False):
            self._cacheable.update(() if task.no_log else task.args)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if self._manager is None or not self._keeps_facts:
            return
        changed = {}
        for suite, earlier in self._earlier.items():
            facts = {
                name: value
                for name, value in self._read_facts(suite).items()
                if is_gathered(name) or name in self._cacheable or name in earlier
            }
            if facts != earlier:
                changed[suite] = facts
        (self._directory / "changed.json").write_text(json.dumps(changed, default=str), encoding="utf-8")

    def _read_facts(self, suite: str) -> dict[str, Any]:
        try:
            return dict(self._manager._fact_cache.get(suite) or {})
        except KeyError:
            return {}

    def _has_group_vars(self, name: str) -> bool:
        files = [name + extension for extension in ("", *constants.YAML_FILENAME_EXTENSIONS)]
        return any((directory / file).exists() for directory in self._variable_directories for file in files)

    def _add_groups(self) -> None:
        inventory = self._manager._inventory
        for suite in self._earlier:
            host = inventory.hosts.get(suite)
            group = inventory.groups.get(suite)
            if host is None or (group is not None and (group.hosts or group.child_groups)):
                continue
            has_variables = (group is not None and bool(group.vars)) or self._has_group_vars(suite)
            if group is None:
                # The constructor would warn about a name with a dash.
                group = Group("suite")
                group.name = suite
                inventory.groups[suite] = group
            if has_variables:
                self._display.display(
                    f"warning: group_vars of `{suite}` do not apply to the suite. For that, give it `roles: [{suite}]`."
                )
            has_groups = any(own.name not in ("all", "ungrouped") for own in host.get_groups())
            if has_variables or has_groups:
                # `groups` then has the host, whose variables and `group_names` stay as they are.
                group.hosts.append(host)
                group.clear_hosts_cache()
            else:
                group.add_host(host)
            inventory._inventory._groups_dict_cache = {}
