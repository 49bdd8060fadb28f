//! What OpenStack says when it refuses, and what the user can do.

use banquet_sdk::Error;
use banquet_sdk_tools::provider::http::excerpt;
use serde_json::Value;

/// A part of a message in lower case, and the advice for it. The first match counts.
const ADVICE: [(&str, &str); 13] = [
    (
        "quota",
        "Free resources (`kitchen gc`), ask for less, or have the quota raised. `kitchen doctor` shows what is left.",
    ),
    (
        "no valid host",
        "No host has room: choose another `flavor_ref`, `availability_zone` or `server_group_policy`, or try later.",
    ),
    (
        "maximum number of retries",
        "Every host failed to build the server. Check the quota of ports with `kitchen doctor`.",
    ),
    (
        "external network",
        "Name an internal network in `network_ref`, and the external one in `floating_ip_pool`. A router must join them.",
    ),
    (
        "create port on this network",
        "Name an internal network in `network_ref`, and the external one in `floating_ip_pool`.",
    ),
    (
        "block device",
        "Check `block_device_mapping`, and that the cloud has block storage.",
    ),
    (
        "locked",
        "Somebody has locked the server: `openstack server unlock` unlocks it.",
    ),
    (
        "key_name",
        "Check `key_name` with `openstack keypair list`, or remove it to get a temporary key.",
    ),
    (
        "availability zone",
        "Check `availability_zone` with `openstack availability zone list`.",
    ),
    (
        "ip address",
        "The address is in use, or the network has none left: free one, or choose another network.",
    ),
    (
        "not supported by the api",
        "The driver needs nova's API 2.72 (OpenStack Stein) or later.",
    ),
    (
        "http 401",
        "Check user, password, domain and project, or the application credential.",
    ),
    (
        "http 403",
        "The user needs the role `member` in the project.",
    ),
];

/// An error with `message`, and with advice if the message is a known one.
pub fn advised(message: String) -> Error {
    let lower = message.to_lowercase();
    let advice = ADVICE.iter().find(|(part, _)| lower.contains(part));
    Error::machine(message).with_hints(advice.iter().map(|it| it.1.into()).collect())
}

/// The reason in the body of a refusal. Each service wraps it in another key; glance sends plain text.
pub fn reason(body: &[u8]) -> String {
    let json: Value = serde_json::from_slice(body).unwrap_or_default();
    let inner = json.as_object().into_iter().flat_map(|it| it.values());
    let message = inner.chain([&json]).find_map(|it| it["message"].as_str());
    excerpt(message.map_or(body, str::as_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_service_has_its_reason_and_advice() {
        for (body, advice) in [
            (
                r#"{"forbidden": {"message": "Quota exceeded for ram"}}"#,
                "kitchen gc",
            ),
            (
                r#"{"NeutronError": {"message": "IP address 10.0.0.3 already allocated"}}"#,
                "in use",
            ),
            (
                r#"{"message": "Exceeded maximum number of retries."}"#,
                "quota of ports",
            ),
            ("<h1>Block Device</h1> Mapping is Invalid", "block storage"),
        ] {
            let error = advised(reason(body.as_bytes()));
            assert!(!error.message.contains(['{', '<']), "{error}");
            assert!(error.hints[0].contains(advice), "{error:?}");
        }
    }
}
