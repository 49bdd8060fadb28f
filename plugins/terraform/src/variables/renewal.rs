//! Decides which values of the last apply give way to today's. With another region or account, the tool
//! would not find the resources and would forget them, so the old value is the rule.

use banquet_sdk::Context;
use banquet_system::Secrets;
use banquet_system::text::unquoted;
use serde_json::Value;

use super::Variables;
use super::arguments::has_secret;
use super::snapshot::{Snapshot, VARIABLE_PREFIX};
use super::syntax::{self, Assignments};

/// Ends of names whose values are not secret, but are issued together with a secret.
const LOGIN_ENDINGS: [&str; 10] = [
    "access_key_id",
    "api_key_id",
    "client_certificate",
    "client_id",
    "credential_id",
    "credentials_file",
    "secret_id",
    "token_file",
    "token_id",
    "username",
];

impl Variables {
    /// Takes from `current` the credentials, which may have expired, and the `listed` variables.
    pub fn renew(&mut self, current: &Self, listed: &[String]) {
        let sources: Vec<Assignments> = self
            .list_sources()
            .into_iter()
            .map(|source| source.assignments)
            .collect();
        let applied = self.resolve();
        for (name, new) in current.resolve() {
            // A value that has lost against the applied one, such as the developer's own token in
            // `terraform.tfvars`, is not its renewal.
            let is_known = sources.iter().any(|source| source.get(&name) == Some(&new));
            let renewed = if listed.contains(&name) {
                Some(new)
            } else if is_known || current.declarations().lacks(&name) {
                None
            } else if current.declarations().has_flag(&name, "ephemeral") {
                Some(new)
            } else {
                renew_expression(&name, applied.get(&name), new)
            };
            self.renewed
                .extend(renewed.map(|expression| (name, expression)));
        }
        if let (Some(old), Some(new)) = (&mut self.snapshot, &current.snapshot) {
            for name in listed {
                match new.environment.get(name) {
                    Some(value) => old.environment.insert(name.clone(), value.clone()),
                    None => old.environment.remove(name),
                };
            }
        }
    }

    /// Adapts to a module whose declarations have changed since the apply. Returns the names of the
    /// variables that are new, removed or of another type. All others keep their values.
    pub fn follow_module(&mut self, current: &Self) -> Vec<String> {
        let applied = self.resolve();
        let values = current.resolve();
        let declared = current.declarations();
        let mut names = Vec::new();
        for (name, expression) in &values {
            let is_changed = if self.declarations().contains(name) {
                self.declarations().type_of(name) != declared.type_of(name)
            } else {
                !applied.contains_key(name)
            };
            if is_changed && !declared.lacks(name) {
                self.renewed.insert(name.clone(), expression.clone());
                names.push(name.clone());
            }
        }
        for name in self.values().keys() {
            if declared.lacks(name) || (!declared.contains(name) && !values.contains_key(name)) {
                self.driver.values.remove(name);
                self.provisioner.values.remove(name);
                names.push(name.clone());
            }
        }
        names
    }

    /// Completes the variables of a record of format 1, which has only the names of files.
    pub fn migrate(&mut self, cx: &Context, mut today: Snapshot) {
        today.declarations = Default::default();
        // Such an apply got the text of a secret list or map from the environment, so any file won.
        for layer in [&mut self.driver, &mut self.provisioner] {
            layer.values.retain(|name, value| {
                let text = value.as_str().unwrap_or_default();
                let was_in_environment =
                    text.trim_start().starts_with(['[', '{']) && has_secret(cx, text);
                if was_in_environment {
                    today
                        .environment
                        .insert(format!("{VARIABLE_PREFIX}{name}"), text.into());
                }
                !was_in_environment
            });
        }
        self.snapshot = Some(today);
    }
}

/// The expression with the credentials of `new`, or none if it has no other ones than `old`.
fn renew_expression(name: &str, old: Option<&String>, new: String) -> Option<String> {
    let new_value = syntax::parse_value(&new)?;
    let old_value = old
        .and_then(|old| syntax::parse_value(old))
        .unwrap_or_default();
    let mut renewed = old_value.clone();
    renew_value(name, &mut renewed, &new_value);
    if renewed == old_value {
        None
    } else if renewed == new_value {
        Some(new)
    } else {
        Some(syntax::format_value(&renewed))
    }
}

/// A map may have a region beside a token, so each of its entries is judged by its own key.
fn renew_value(name: &str, old: &mut Value, new: &Value) {
    match (old, new) {
        (Value::Object(old_entries), Value::Object(new_entries)) => {
            for (key, old_entry) in old_entries {
                if let Some(new_entry) = new_entries.get(key) {
                    renew_value(&format!("{name}_{key}"), old_entry, new_entry);
                }
            }
        }
        (Value::Array(old_items), Value::Array(new_items))
            if old_items.len() == new_items.len() =>
        {
            for (old_item, new_item) in old_items.iter_mut().zip(new_items) {
                renew_value(name, old_item, new_item);
            }
        }
        (old, new) if is_credential(name, new) => old.clone_from(new),
        _ => {}
    }
}

fn is_credential(name: &str, value: &Value) -> bool {
    let lower_case = name.to_ascii_lowercase();
    let is_place = ["region", "zone", "project", "account"]
        .iter()
        .any(|ending| lower_case.ends_with(ending));
    let is_login = LOGIN_ENDINGS
        .iter()
        .any(|ending| lower_case.ends_with(ending));
    is_login || (!is_place && Secrets::is_secret(name, &unquoted(value)))
}
