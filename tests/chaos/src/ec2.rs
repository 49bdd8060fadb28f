//! The stand-in for EC2.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::Value;

/// It goes when this does: its input ends then.
pub struct Ec2 {
    process: Child,
    /// Where it answers, `http://ADDRESS:PORT`.
    pub endpoint: String,
}

impl Ec2 {
    /// Starts it, with the Python that `BANQUET_MOTO` names.
    pub fn start() -> Result<Self, String> {
        let script =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../plugins/ec2/tests/moto/cloud.py");
        let python = std::env::var("BANQUET_MOTO").unwrap_or_else(|_| "python3".into());
        let mut process = Command::new(&python)
            .arg(script)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| format!("{python}: {error}"))?;
        let mut line = String::new();
        if let Some(out) = process.stdout.take() {
            let read = BufReader::new(out).read_line(&mut line);
            read.map_err(|error| format!("{python}: {error}"))?;
        }
        let facts: Value = serde_json::from_str(&line)
            .map_err(|_| "BANQUET_MOTO names no Python with moto[server,ec2]".to_owned())?;
        let endpoint = facts["endpoint"]
            .as_str()
            .ok_or("a cloud without an endpoint")?;
        Ok(Self {
            endpoint: endpoint.to_owned(),
            process,
        })
    }

    /// Machines that are not gone, groups and keys that have `token` in their tags.
    pub fn named(&self, token: &str) -> Result<Vec<String>, String> {
        let mut found = Vec::new();
        for (action, id) in [
            ("DescribeInstances", "instanceId"),
            ("DescribeSecurityGroups", "groupId"),
            ("DescribeKeyPairs", "keyPairId"),
        ] {
            let answer = self.ask(action).map_err(|error| error.to_string())?;
            let ids = living(&answer, id, token).map_err(|error| format!("{action}: {error}"))?;
            found.extend(ids.iter().map(|id| format!("{action}: {id}")));
        }
        Ok(found)
    }

    fn ask(&self, action: &str) -> std::io::Result<String> {
        let address = self.endpoint.trim_start_matches("http://");
        let body = format!("Action={action}&Version=2016-11-15");
        let mut stream = TcpStream::connect(address)?;
        // Nobody checks the signature; the region is read from it.
        write!(
            stream,
            "POST / HTTP/1.0\r\nHost: ec2.eu-west-1.amazonaws.com\r\n\
             Authorization: AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/ec2/aws4_request, \
             SignedHeaders=host, Signature=none\r\n\
             Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        if answer
            .split_once(' ')
            .is_some_and(|(_, rest)| rest.starts_with("200"))
        {
            let body = answer.split_once("\r\n\r\n").unwrap_or_default().1;
            Ok(body.to_owned())
        } else {
            Err(std::io::Error::other(format!("{action}: {answer}")))
        }
    }
}

/// The `id` of each thing in `xml` that has `token` and is not terminated. Its fields have no fixed order.
fn living(xml: &str, id: &str, token: &str) -> Result<Vec<String>, roxmltree::Error> {
    let document = roxmltree::Document::parse(xml)?;
    let ids = document.descendants().filter(|it| it.has_tag_name(id));
    let ids = ids.filter(|id| {
        let fields = id.parent().into_iter().flat_map(|it| it.descendants());
        let texts: Vec<_> = fields.filter_map(|it| it.text()).collect();
        texts.iter().any(|it| it.contains(token)) && !texts.contains(&"terminated")
    });
    Ok(ids.filter_map(|it| it.text().map(String::from)).collect())
}

impl Drop for Ec2 {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        let _ = self.process.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_belong_to_their_own_machine() {
        let machine = |tag: &str, id: &str, state: &str| {
            format!("<item><tag>{tag}</tag><id>{id}</id><name>{state}</name></item>")
        };
        let all = [
            machine("theirs", "1", "running"),
            machine("ours", "2", "terminated"),
            machine("ours", "3", "running"),
        ];
        let xml = format!("<set xmlns='urn:ec2'>{}</set>", all.concat());
        assert_eq!(living(&xml, "id", "ours").unwrap(), ["3"]);
    }
}
