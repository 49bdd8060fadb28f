//! Reads the text of `usage::describe` of banquet-helper.

use banquet_sdk::monitor::Usage;

const KIB: u64 = 1024;

/// Returns `None` if no process runs.
pub fn parse_usage(text: &str) -> Option<Usage> {
    let mut lines = text.lines();
    let mut numbers = lines
        .next()?
        .split(' ')
        .map_while(|word| word.parse::<u64>().ok());
    Some(Usage {
        epoch: numbers.next()?,
        memory: numbers.next()? * KIB,
        reserved_memory: numbers.next()? * KIB,
        memory_limit: numbers.next()? * KIB,
        threads: numbers.next()?,
        thread_limit: None,
        files: numbers.next()?,
        file_limit: numbers.next()?,
        connections: lines.filter_map(|line| line.parse().ok()).collect(),
    })
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use banquet_helper::usage::describe;

    use super::*;

    #[test]
    fn own_process_has_its_files_and_its_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap();
        let client = TcpStream::connect(server).unwrap();
        let _accepted = listener.accept().unwrap();
        let text = describe([std::process::id()].into_iter()).unwrap();
        let usage = parse_usage(&text).unwrap();
        assert!(usage.connections.contains(&server));
        assert!(!usage.connections.contains(&client.local_addr().unwrap()));
        assert!((3..usage.file_limit).contains(&usage.files), "{usage:?}");
        assert!((1..usage.memory_limit).contains(&usage.memory), "{usage:?}");
        assert!(usage.threads > 0 && usage.reserved_memory > 0, "{usage:?}");
        assert_eq!(parse_usage(&describe([].into_iter()).unwrap()), None);
    }
}
