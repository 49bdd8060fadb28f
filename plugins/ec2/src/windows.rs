//! The default user data of a machine that the kitchen reaches with WinRM.

use banquet_sdk::Context;
use base64::Engine;
use base64::prelude::BASE64_STANDARD as BASE64;
use serde_json::Value;

/// A script that opens WinRM, after it has created the transport's user if that needs to be done.
pub fn user_data(cx: &Context) -> String {
    let mut script = String::from("<powershell>\n");
    if let Some((name, password)) = own_user(cx) {
        // Base64 keeps quotes and `</powershell>` from ending the text.
        for (variable, value) in [("name", name), ("password", password)] {
            let encoded = BASE64.encode(value);
            script += &format!(
                "${variable} = [Text.Encoding]::UTF8.GetString([Convert]::FromBase64String('{encoded}'))\n"
            );
        }
        script += include_str!("create_user.ps1");
    }
    script + include_str!("open_winrm.ps1") + "</powershell>\n"
}

/// The transport's user and password, unless the user is Administrator or belongs to a domain.
fn own_user(cx: &Context) -> Option<(String, String)> {
    let setting = |key| match cx.transport_setting(key)? {
        Value::String(text) => Some(text.clone()),
        other => Some(other.to_string()),
    };
    let name = setting("username")?;
    let name = name.strip_prefix(".\\").unwrap_or(&name);
    if name.eq_ignore_ascii_case("administrator") || name.contains(['\\', '@']) {
        return None;
    }
    Some((name.to_owned(), setting("password")?))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use banquet_sdk::{Identity, Section};
    use banquet_sdk_testing::settings;
    use serde_json::json;

    use super::*;

    fn script(transport: Value) -> String {
        let mut cx = Context::for_tests(Identity::for_tests(), "/".into(), Section::default());
        let any_transport = Arc::new(banquet_ssh::Ssh::default());
        cx.transport = Some((any_transport, Arc::new(settings(transport))));
        user_data(&cx)
    }

    #[test]
    fn the_transports_user_is_created_before_winrm_opens() {
        let password = "a'\"$b</powershell>";
        let script = script(json!({"username": ".\\tester", "password": password}));
        for value in ["tester", password] {
            assert!(
                script.contains(&format!("'{}'", BASE64.encode(value))),
                "{script}"
            );
        }
        assert_eq!(script.matches("</powershell>").count(), 1);
        let position = |text| script.find(text).unwrap();
        assert!(position("New-LocalUser") < position("Enable-PSRemoting"));
    }

    #[test]
    fn administrator_domain_users_and_users_without_a_password_are_not_created() {
        for transport in [
            json!({"username": "Administrator", "password": "p"}),
            json!({"username": "CORP\\tester", "password": "p"}),
            json!({"username": "tester"}),
            json!({"password": "p"}),
        ] {
            let script = script(transport);
            assert!(!script.contains("$password"), "{script}");
            assert!(script.contains("Enable-PSRemoting"), "{script}");
        }
    }
}
