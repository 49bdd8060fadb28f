//! Finds out on which addresses of a member a port is open.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use banquet_sdk::{Connection, Exec};
use banquet_sdk_tools::process::Collect;

const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Whether all sockets that listen on `port` have a loopback address. False if that is unknown.
pub(crate) async fn is_loopback_only(connection: &dyn Connection, port: u16) -> bool {
    let exec = Exec::new(format!(
        "grep -h ':{port:04X} .* 0A ' /proc/net/tcp /proc/net/tcp6"
    ));
    let output = Collect::default();
    let _ = tokio::time::timeout(TIME_LIMIT, connection.exec(&exec, &output)).await;
    let addresses = listening_addresses(&output.into_parts().0, port);
    !addresses.is_empty() && addresses.iter().all(|it| it.to_canonical().is_loopback())
}

/// Reads lines of /proc/net/tcp and tcp6, which have each 32 bits of an address in the byte order of
/// the processor. All processors that the kitchen supports are little-endian.
fn listening_addresses(table: &str, port: u16) -> Vec<IpAddr> {
    let parse = |line: &str| {
        let (address, own_port) = line.split_whitespace().nth(1)?.split_once(':')?;
        let words = address
            .as_bytes()
            .chunks(8)
            .map(|word| u32::from_str_radix(str::from_utf8(word).ok()?, 16).ok());
        let bytes: Vec<u8> = words
            .collect::<Option<Vec<_>>>()?
            .into_iter()
            .flat_map(u32::to_le_bytes)
            .collect();
        let address = match <[u8; 4]>::try_from(&bytes[..]) {
            Ok(bytes) => Ipv4Addr::from(bytes).into(),
            Err(_) => Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?).into(),
        };
        (u16::from_str_radix(own_port, 16) == Ok(port)).then_some(address)
    };
    table.lines().filter_map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_both_address_families() {
        let table = "0: 0100007F:1F90 00000000:0000 0A\n\
                     1: 00000000:0016 00000000:0000 0A\n\
                     2: 00000000000000000000000001000000:1F90 00000000000000000000000000000000:0000 0A\n\
                     3: 0000000000000000FFFF00000100007F:1F90 00000000000000000000000000000000:0000 0A\n";
        let found: Vec<_> = listening_addresses(table, 8080)
            .iter()
            .map(ToString::to_string)
            .collect();
        assert_eq!(found, ["127.0.0.1", "::1", "::ffff:127.0.0.1"]);
    }
}
