//! The plumbing of the stand-ins for other servers.

use std::io::{self, BufRead, BufReader, Read};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

/// Calls `answer` with the head and the body of each request, in a thread of its own. Returns the URL.
pub fn listen(
    answer: impl Fn(&str, &[u8], TcpStream) -> io::Result<()> + Send + Sync + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let answer = Arc::new(answer);
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten().map(BufReader::new) {
            let answer = answer.clone();
            std::thread::spawn(move || {
                let mut head = String::new();
                while stream.read_line(&mut head)? > 2 {}
                let lower = head.to_lowercase();
                let length = lower
                    .lines()
                    .find_map(|it| it.strip_prefix("content-length: "));
                let mut body = vec![0; length.map_or(0, |it| it.parse().unwrap())];
                stream.read_exact(&mut body)?;
                answer(&head, &body, stream.into_inner())
            });
        }
    });
    url
}
