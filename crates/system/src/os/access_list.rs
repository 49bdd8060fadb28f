//! Access control lists of Windows, in the Security Descriptor Definition Language (SDDL).
#![cfg_attr(not(any(windows, test)), expect(dead_code))]

/// The system, the administrators and the owner. They can read every file in any case.
const TRUSTED: [&str; 5] = ["SY", "BA", "LA", "OW", "CO"];

/// The list that admits only the system and the user with the security id `user`. It inherits
/// nothing, and new files in a directory inherit it.
pub fn private(user: &str, is_directory: bool) -> String {
    let flags = if is_directory { "OICI" } else { "" };
    format!("D:P(A;{flags};FA;;;{user})(A;{flags};FA;;;SY)")
}

/// Whether `list` admits anybody but `user` and the trusted accounts.
pub fn admits_others(list: &str, user: &str) -> bool {
    let admits_other = |entry: &str| {
        let fields: Vec<&str> = entry.trim_end_matches(')').split(';').collect();
        let account = fields.get(5).copied().unwrap_or_default();
        fields[0].ends_with('A') && account != user && !TRUSTED.contains(&account)
    };
    let has_no_list = !list.starts_with("D:") || list.contains("NO_ACCESS_CONTROL");
    has_no_list || list.split('(').skip(1).any(admits_other)
}

/// Whether `list` was set to be private, and does not depend on the parent directory.
pub fn is_private(list: &str, user: &str) -> bool {
    list.starts_with("D:P") && !admits_others(list, user)
}

#[cfg(test)]
mod tests {
    use super::*;

    const USER: &str = "S-1-5-21-1-2-3-1001";

    #[test]
    fn only_entries_that_admit_other_accounts_count() {
        let profile = format!("D:AI(A;ID;FA;;;SY)(A;ID;FA;;;BA)(A;ID;FA;;;{USER})");
        assert!(!admits_others(&profile, USER));
        assert!(!admits_others(&format!("{profile}(D;;FA;;;WD)"), USER));
        assert!(admits_others(
            &format!("{profile}(A;ID;0x1200a9;;;BU)"),
            USER
        ));
        assert!(admits_others(&profile, "S-1-5-21-1-2-3-1002"));
        assert!(admits_others("D:NO_ACCESS_CONTROL", USER));
        assert!(admits_others("", USER));
    }

    #[test]
    fn an_inherited_list_is_not_private() {
        assert!(is_private(&private(USER, true), USER));
        assert!(is_private(&private(USER, false), USER));
        assert!(!is_private(&format!("D:AI(A;ID;FA;;;{USER})"), USER));
    }
}
