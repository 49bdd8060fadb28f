//! Decides whether a file must say who can connect to the machines of a cloud.

use banquet_sdk::{Context, Error, Result};
use serde_json::Value;

use crate::shell::login::has_multisuites;

const KEY: &str = "security_group_cidr_ip";

/// Fails if a file with multisuites has no range of addresses. A driver calls this if the file names
/// no existing security group; `groups_key` is its key for those.
pub fn require_range(cx: &Context, groups_key: &str) -> Result<()> {
    let has_range = !cx.section.values.get(KEY).is_none_or(Value::is_null);
    if has_range || !has_multisuites(cx) {
        return Ok(());
    }
    let message = "the driver does not say which addresses may connect to the machines";
    Err(Error::config(format!("/{KEY}"), message).hint(format!(
        "Write the addresses from which you connect, such as `{KEY}: 203.0.113.0/24`, or name \
         existing security groups in `{groups_key}`. `0.0.0.0/0` admits the whole Internet."
    )))
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Identity;
    use banquet_sdk_testing::settings;
    use serde_json::json;

    use super::*;
    use crate::shell::login::MULTISUITES_VARIABLE;

    fn context(cluster: Option<&str>, section: Value) -> Context {
        let identity = Identity {
            cluster: cluster.map(Into::into),
            ..Identity::for_tests()
        };
        Context::for_tests(identity, "/".into(), settings(section))
    }

    #[test]
    fn cluster_needs_a_range() {
        for section in [json!({}), json!({KEY: null})] {
            let error = require_range(&context(Some("shop"), section), "groups").unwrap_err();
            assert_eq!(error.key.as_deref(), Some("/security_group_cidr_ip"));
        }
        for range in [json!("0.0.0.0/0"), json!(["192.0.2.0/24"]), json!([])] {
            require_range(&context(Some("shop"), json!({KEY: range})), "groups").unwrap();
        }
    }

    #[test]
    fn single_instance_needs_a_range_only_beside_multisuites() {
        let mut cx = context(None, json!({}));
        require_range(&cx, "groups").unwrap();
        cx.environment.insert(MULTISUITES_VARIABLE, "1");
        require_range(&cx, "groups").unwrap_err();
    }
}
