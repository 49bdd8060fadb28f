//! `ssh://[USER@]HOST[:PORT][/SOCKET]`, as the `docker` command reads it.

use banquet_system::encoding::percent_decode;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    pub user: Option<String>,
    /// A name, an address, or an alias of the user's ssh configuration.
    pub host: String,
    pub port: Option<u16>,
    /// The engine's socket on that host; none for the one that `docker` uses there.
    pub socket: Option<String>,
}

impl Address {
    /// Parses the text after `ssh://`. The error does not repeat it, because it may have a password.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let (authority, path) = text.split_at(text.find('/').unwrap_or(text.len()));
        let (user, server) = authority.rsplit_once('@').unwrap_or(("", authority));
        if user.contains(':') {
            return Err("a password is not supported");
        }
        if text.contains(['?', '#']) {
            return Err("a query or fragment is not supported");
        }
        let (host, port) = match server.rsplit_once(':') {
            Some((host, port)) if !server.ends_with(']') => (host, port),
            _ => (server, ""),
        };
        let host = host.trim_matches(['[', ']']);
        if host.is_empty() || host.starts_with('-') {
            return Err("it has no valid host");
        }
        let port = (!port.is_empty()).then(|| port.parse());
        Ok(Self {
            user: (!user.is_empty()).then(|| percent_decode(user)),
            host: host.to_owned(),
            port: port.transpose().map_err(|_| "the port is not a number")?,
            socket: (!path.trim_matches('/').is_empty()).then(|| percent_decode(path)),
        })
    }

    /// The last arguments of `ssh`, before the remote command.
    #[cfg(any(unix, test))]
    pub fn arguments(&self) -> Vec<String> {
        let user = self.user.iter().map(|user| ["-l".into(), user.clone()]);
        let port = self.port.map(|port| ["-p".into(), port.to_string()]);
        let host = ["--".into(), self.host.clone()];
        user.chain(port).chain([host]).flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_part_but_the_host_is_optional() {
        for (text, arguments, socket) in [
            ("lab", "-- lab", None),
            ("me@lab:2222/", "-l me -p 2222 -- lab", None),
            ("me%40corp@[::1]", "-l me@corp -- ::1", None),
            ("[::1]:22/run/a%20b", "-p 22 -- ::1", Some("/run/a b")),
        ] {
            let address = Address::parse(text).unwrap();
            assert_eq!(address.arguments().join(" "), arguments);
            assert_eq!(address.socket.as_deref(), socket);
        }
    }

    #[test]
    fn malformed_addresses_are_refused() {
        for text in ["", "me@", "me:secret@lab", "lab:ssh", "lab?a=b", "-v"] {
            assert!(Address::parse(text).is_err(), "{text}");
        }
    }
}
