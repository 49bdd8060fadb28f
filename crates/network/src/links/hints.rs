//! Advice for rules that a machine has refused.

use banquet_sdk::ExitStatus;

use super::rules::{Action, Rule, find_queue, needs_filter, needs_holders};
use super::script::REFUSED;

/// For a script that has ended with `status`, and has printed `errors`.
pub fn advise_on_script(rules: &[Rule], status: ExitStatus, errors: &str) -> String {
    let is_denied = errors.contains("not permitted") || errors.contains("Permission denied");
    if status != REFUSED || is_denied {
        return "This needs root, or `sudo` and its password. A container also needs `cap_add: NET_ADMIN`.".into();
    }
    format!(
        "Install nftables and, to delay packets, iproute2. {}",
        advise_on_modules(rules)
    )
}

pub fn advise_on_modules(rules: &[Rule]) -> String {
    let has_queue = find_queue(rules).is_some();
    let mut modules = Vec::new();
    if needs_filter(rules) || needs_holders(rules) || !has_queue {
        modules.push("nf_tables");
    }
    if rules
        .iter()
        .any(|rule| matches!(rule.action, Action::Limit(_)))
    {
        modules.push("nft_limit");
    }
    if rules.iter().any(|rule| rule.action == Action::Reset) {
        modules.push("nft_reject_inet");
    }
    if has_queue {
        modules.extend(["sch_netem", "sch_prio", "cls_u32"]);
    }
    format!("The kernel needs these modules: {}.", modules.join(", "))
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Filter, Links};

    use super::*;
    use crate::links::rules::derive_rules;

    #[test]
    fn only_missing_rights_lead_to_root() {
        let links = Links {
            filters: vec![Filter::Reset([10, 0, 0, 2].into())],
            ..Links::default()
        };
        let rules = derive_rules(&links, &[], &[]);
        for (status, errors, needs_root) in [
            (REFUSED, "No such file or directory", false),
            (REFUSED, "Operation not permitted", true),
            (ExitStatus(1), "sudo: a password is required", true),
        ] {
            let hint = advise_on_script(&rules, status, errors);
            assert_eq!(hint.contains("root"), needs_root, "{hint}");
            assert_eq!(hint.contains("nft_reject_inet"), !needs_root, "{hint}");
        }
    }
}
