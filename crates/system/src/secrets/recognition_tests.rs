//! The usual ways in which variables, commands and files carry a credential.
//!
//! Tokens are put together from pieces, so that no scanner takes this file for a leak.

use std::path::Path;

use banquet_sdk::{Line, Stream};
use serde_json::json;

use super::{Gather, Seams, Secrets};

const SECRET: &str = "Zq7made0up9value4x";

#[test]
fn variables_carry_credentials() {
    for (name, value) in [
        (
            "SLACK_WEBHOOK_URL",
            "https://hooks.example.com/services/T0/B0/@@",
        ),
        ("NOTIFY", "https://discord.com/api/webhooks/1/@@"),
        ("SENTRY_DSN", "https://@@@o1.example.com/4"),
        ("DB_DSN", "app:@@@db:3306/shop"),
        ("AUTH_SALT", "@@"),
        ("PEPPER", "@@"),
        ("BASIC_AUTH", "ann:@@"),
        ("NEO4J_AUTH", "neo4j/@@"),
        ("APP_KEY", "base64:@@"),
        ("TS_AUTHKEY", "@@"),
        ("SIGNINGKEY", "@@"),
        ("API_KEYS", "@@"),
        ("VAULT_SECRET_ID", "@@"),
        ("WIFI_PSK", "@@"),
        ("AUTHORIZATION", "Bearer @@"),
        ("BUS", "nats://@@@bus:4222"),
        ("DATABASE", "Server=db;Uid=sa;Pwd=@@;"),
        ("DATABASE", "host=db password=@@ user=app"),
        ("DATABASE", "jdbc:postgresql://db/shop?user=app&password=@@"),
        ("DATABASE", "jdbc:oracle:thin:app/@@@db:1521/shop"),
        (
            "STORAGE",
            "AccountName=shop;AccountKey=@@;EndpointSuffix=example",
        ),
        ("BLOB_URL", "https://example.com/a?sv=1&sig=@@"),
        ("MAPS_URL", "https://example.com/a?key=@@"),
        ("JAVA_OPTS", "-Xmx1g -Dspring.datasource.password=@@"),
    ] {
        let mut found = Gather::default();
        found.variable(name, &value.replacen("@@", SECRET, 1));
        assert_eq!(Secrets::of(found).mask(SECRET), "******", "{name}={value}");
    }
}

#[test]
fn keys_that_resemble_a_place_are_secrets() {
    for value in [
        "/k3J9x+Qm2Zt8Lw5Vb1Nc7Rd0=",
        "a@b#c!d%e^f&g*h(i",
        ".x|y}z!1234",
    ] {
        assert!(Secrets::is_secret("LOGGED_IN_KEY", value), "{value}");
    }
}

#[test]
fn only_the_credential_of_a_command_is_found() {
    for command in [
        "PGPASSWORD=@@ psql -h db -c 'select 1'",
        "SSHPASS=@@ APP_ENV=test ./ask",
        "curl -fsu ann:@@ http://web/",
        "curl --user 'ann:@@' http://web/",
        "curl -H 'Authorization: Bearer @@' http://web/",
        "curl -H \"X-Api-Key: @@\" -H 'Accept: text/plain' http://web/",
        "curl -H Authorization: Bearer @@ http://web/",
        "curl -d '{\"user\": \"ann\", \"password\": \"@@\"}' http://web/",
        "curl 'http://web/?access_token=@@&page=2'",
        "docker compose exec db sh -c 'mysql -uroot -p@@ shop; echo done'",
        "redis-cli -h cache -a @@ ping | grep -a PONG",
        "redis-server --requirepass @@ --port 6379",
        "sshpass -p @@ ssh -p 2222 web",
        "sqlcmd -S db -U sa -P '@@'",
        "keytool -storepass @@ -list",
        "openssl enc -pass pass:@@",
        "psql -c \"create user ann password '@@'\"",
        "./ask \"${DB_PASSWORD:-@@}\"",
    ] {
        let mut found = Gather::default();
        found.tree(&json!({"read": [command.replace("@@", SECRET)]}));
        assert_eq!(found.into_values(), [SECRET], "{command}");
    }
}

#[test]
fn ordinary_commands_and_settings_have_no_secret() {
    let tree = json!({
        "commands": [
            "mkdir -p /srv/data && cp -a site /srv",
            "mysql -p shop",
            "mysql -uroot -proot",
            "docker run --name mongo -p 27017:27017 mongo",
            "docker login --password-stdin registry",
            "psql --no-password shop",
            "curl -u \"$LOGIN:$PASSWORD\" -H \"Authorization: Bearer $TOKEN\" 'http://web/?key=order-1'",
            "redis-cli -a \"$(cat word)\" set key value",
            "KEY=order ./write --key order --auth trust",
            "postgres -c max_connections=5",
        ],
        "WEBHOOK_URL": "http://web:8080/hooks/orders",
        "SALT_ROUNDS": "twelve",
        "salt_version": "latest",
        "TOKEN_ENDPOINT": "http://web/token",
    });
    let mut found = Gather::default();
    found.tree(&tree);
    assert_eq!(found.into_values(), Vec::<String>::new());
}

#[test]
fn files_carry_credentials() {
    for (name, content) in [
        (".netrc", "machine web\n  login ann\n  password @@\n"),
        (".pgpass", "# local\ndb:5432:*:ann:@@\n"),
        (".npmrc", "//example.com/:_authToken=@@\nfund=false\n"),
        (".my.cnf", "[client]\nuser = ann\npassword = @@\n"),
        ("redis.conf", "port 6379\nrequirepass @@\n"),
        (
            "postgresql.conf",
            "password_encryption = scram-sha-256\nssl_passphrase = '@@'\n",
        ),
        ("app.yml", "db:\n  key: name\n  password: @@ # local\n"),
        (
            "client.json",
            "{\"id\": \"shop\", \"client_secret\": \"@@\"}",
        ),
        ("settings.xml", "<id>shop</id><password>@@</password>"),
        ("db_password.txt", "@@\n"),
        (
            "check.py",
            "# Use --token instead\nconnect(password=\"@@\", token=response)\n",
        ),
    ] {
        let mut found = Gather::default();
        found.file(Path::new(name), &content.replace("@@", SECRET));
        assert_eq!(found.into_values(), [SECRET], "{name}");
    }
}

#[test]
fn output_loses_credentials_that_nobody_has_configured() {
    for (text, credential) in [
        ("pushing with @@.", format!("gh{}_{SECRET}{SECRET}", 'p')),
        (
            "\u{1b}[1m@@\u{1b}[0m",
            format!("AK{}", "IA0123456789ABCDEF"),
        ),
        ("got @@", format!("ey{}{SECRET}.{SECRET}.{SECRET}", 'J')),
        ("> Authorization: Bearer @@", SECRET.into()),
        ("{\"authorization\":\"Basic @@\"}", SECRET.into()),
        ("connecting to postgres://app:@@@db/shop", SECRET.into()),
        ("+ export DB_PASSWORD='@@'", SECRET.into()),
        ("  password: @@", SECRET.into()),
        ("      DB_PASSWORD: @@", SECRET.into()),
        ("{\"clientSecret\": \"@@\"}", SECRET.into()),
        ("api_key = @@ # of the shop", SECRET.into()),
    ] {
        let line = text.replacen("@@", &credential, 1);
        assert_eq!(
            Secrets::default().mask(&line),
            text.replacen("@@", "******", 1)
        );
    }
}

#[test]
fn ordinary_output_stays() {
    for line in [
        "Authorization failed: token expired",
        "Authorization: Bearer required.",
        "password: required, token: 12345678, broken: pipe-2026, cache_key: linux-x86-64",
        "disk-usage-of-the-members-in-the-year-2026 npm_config_cache_directory_of_this_user_and_project",
        "http://web:8080/a@b ssh://git@host/a postgres://app:${DB_PASSWORD}@db",
        "CACHE_KEY=linux-x86-64 SSH_KEY=/home/ann/.ssh/id DB_PASSWORD=$PASSWORD",
    ] {
        assert_eq!(Secrets::default().mask(line), line);
    }
}

#[test]
fn printed_private_key_is_masked_to_its_end() {
    let begin = format!("-----BEGIN PRIVATE {}-----", "KEY");
    let end = begin.replace("BEGIN", "END");
    let seams = Seams::default();
    let shown = [&begin, SECRET, "AQ==", &end, SECRET].map(|text| {
        let line = Line {
            stream: Stream::Out,
            text: text.into(),
        };
        seams.line(&Secrets::default(), line).text
    });
    assert_eq!(shown, [&begin, "******", "******", &end, SECRET]);
}
