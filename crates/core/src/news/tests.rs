use std::ops::Range;
use std::time::Duration;

use super::*;

const SECOND: u64 = 1_000_000;

/// Each line of `log` has the form `SECONDS MEMBER TEXT`.
fn book(log: &str) -> LogBook {
    let mut book = LogBook::default();
    for line in log.lines().map(str::trim_start) {
        let (second, rest) = line.split_once(' ').unwrap();
        let (member, text) = rest.split_once(' ').unwrap();
        book.add_line(member, second.parse::<u64>().unwrap() * SECOND, text);
    }
    book
}

fn seconds(time: Range<u64>) -> Range<u64> {
    time.start * SECOND..time.end * SECOND
}

/// All was well for ten seconds, a fault lasted for ten more, and then a check failed for twenty.
fn after_outage() -> Circumstances {
    Circumstances {
        well_until: 10 * SECOND,
        has_worked: true,
        step: seconds(20..40),
        outages: vec![seconds(12..20)],
        checks: "curl http://web/health".into(),
        ..Circumstances::default()
    }
}

/// The first check has failed.
fn at_first_check() -> Circumstances {
    Circumstances {
        well_until: 10 * SECOND,
        step: seconds(10..40),
        ..Circumstances::default()
    }
}

fn quote(book: &LogBook, circumstances: Circumstances) -> Vec<String> {
    News::new(book, circumstances, &Shapes::new()).quote(&[], &[])
}

#[test]
fn new_lines_of_all_members_are_quoted_in_order_of_time() {
    let book = book(
        "1 db WARNING: no huge pages
         2 web ERROR metrics push 1 failed
         21 db starting with an empty directory
         22 web ERROR relation orders does not exist
         23 web ERROR metrics push 2 failed
         24 api the store does not answer
         30 web ERROR relation orders does not exist",
    );
    assert_eq!(
        quote(&book, after_outage()),
        [
            "db | starting with an empty directory",
            "web | ERROR relation orders does not exist (2 times)",
            "api | the store does not answer",
        ]
    );
}

#[test]
fn noise_of_an_outage_is_left_out_unless_it_goes_on() {
    let mut book = book(
        "11 db FATAL: terminating connection due to administrator command
         12 db database system is shut down
         13 api connection refused, attempt 1
         13 web upstream is unreachable
         19 worker giving up
         21 api connection refused, attempt 2
         39 web upstream is unreachable",
    );
    book.add_strike(vec!["db".into()], 12 * SECOND, Duration::from_secs(2));
    assert_eq!(
        quote(&book, after_outage()),
        [
            "web | upstream is unreachable (2 times)",
            "worker | giving up"
        ]
    );
}

#[test]
fn problems_of_an_outage_explain_a_check_that_ran_in_it() {
    let book = book(
        "13 lb connect() failed, upstream web1
         19 lb connect() failed, upstream web1
         21 web1 recovered from its journal",
    );
    let during = Circumstances {
        step: seconds(5..40),
        ..after_outage()
    };
    assert!(quote(&book, during)[0].starts_with("lb | connect() failed"));
    assert_eq!(
        quote(&book, after_outage()),
        ["web1 | recovered from its journal"]
    );
}

#[test]
fn own_polls_and_sound_requests_are_left_out() {
    let book = book(
        r#"21 web 10.0.0.1 - "GET /health?n=1 HTTP/1.1" 500 Internal Server Error
           22 web 10.0.0.1 - "GET /cart HTTP/1.1" 200 512
           23 web [::1]:4001: url:/cart
           23 web [::1]:4001: response:200
           24 mock POST /charges 429
           25 web [error] no live upstreams, request: "GET /health HTTP/1.1""#,
    );
    assert_eq!(
        quote(&book, after_outage()),
        [
            "mock | POST /charges 429",
            r#"web | [error] no live upstreams, request: "GET /health HTTP/1.1""#
        ]
    );
}

#[test]
fn earlier_rounds_and_own_logins_are_left_out() {
    let book = book(
        "11 lb WARN server web2 is down
         11 web connection refused
         21 db Accepted publickey for kitchen from 10.0.0.1
         39 web connection refused",
    );
    let circumstances = Circumstances {
        round_began: 12 * SECOND,
        ..after_outage()
    };
    assert_eq!(
        quote(&book, circumstances),
        ["web | connection refused (2 times)"]
    );
}

#[test]
fn damaged_id_is_found_behind_a_flood() {
    let mut book = book(
        "1 db FATAL: the database system is starting up
         11 web POST /orders/556369710000001 200
         12 worker charged 556369710000001
         13 web POST /orders/556369710000002 200
         14 worker charged 556369710000002
         15 worker charged 556369710000002
         16 worker sent the receipt of 556369710000001
         17 worker sent the receipt of 556369710000003",
    );
    let poll = format!("GET /orders 200 {}", "x".repeat(1000));
    for _ in 0..500 {
        book.add_line("web", 20 * SECOND, &poll);
    }
    assert!(book.is_within_capacity());
    let circumstances = Circumstances {
        ids: find_ids("1 write is done twice\n  id 556369710000002: after 1500ms"),
        ..at_first_check()
    };
    assert_eq!(
        quote(&book, circumstances),
        [
            "web | POST /orders/556369710000002 200",
            "worker | charged 556369710000002",
            "worker | charged 556369710000002",
        ]
    );
}

#[test]
fn endless_new_shapes_displace_the_oldest() {
    let mut book = LogBook::default();
    let padding = "x".repeat(1900);
    for number in 0..200_u32 {
        let letter = |digit: u8| char::from(digit - b'0' + b'g');
        let word: String = number.to_string().bytes().map(letter).collect();
        book.add_line("web", 30 * SECOND, &format!("{word} {padding}"));
    }
    assert!(book.is_within_capacity());
    let quoted = quote(&book, after_outage());
    assert!(quoted[3].starts_with("web | hpp xx") && quoted[3].ends_with("x…"));
}

#[test]
fn old_problem_is_quoted_if_the_cluster_has_never_worked() {
    let book = book(
        "1 app ERROR cannot read /etc/app.conf
         1 db WARNING: no huge pages
         2 app listening on 127.0.0.1:8080
         11 lb WARN server app is down",
    );
    assert_eq!(
        quote(&book, at_first_check()),
        [
            "app | ERROR cannot read /etc/app.conf",
            "lb | WARN server app is down"
        ]
    );
    assert_eq!(
        quote(&book, after_outage()),
        ["lb | WARN server app is down"]
    );
}

#[test]
fn suspect_without_news_shows_its_last_lines() {
    let book = book("1 db ready\n2 app listening on 127.0.0.1:8080");
    let news = News::new(&book, at_first_check(), &Shapes::new());
    assert_eq!(news.quote(&[], &[]), [""; 0]);
    assert_eq!(
        news.quote(&[], &["app".into()]),
        ["app | listening on 127.0.0.1:8080"]
    );
}

#[test]
fn gravest_first_and_last_problems_stay_without_frames_or_copies_of_replicas() {
    let mut log = String::new();
    for (second, letter) in (21..).zip('g'..='u') {
        let level = match letter {
            'g' => "WARN",
            'n' => "FATAL",
            _ => "ERROR",
        };
        log += &format!("{second} web1 {letter} {level}\n{second} web2 {letter} {level}\n");
        log += &format!("{second} web1   File \"{letter}/errors.py\", line 3\n");
    }
    let quoted = quote(&book(&log), after_outage());
    let letters: String = quoted[..12].iter().map(|line| &line[7..8]).collect();
    assert_eq!(letters, "hijklnpqrstu");
    assert_eq!(quoted[12..], ["and 3 other problems"]);
}

#[test]
fn summary_prefers_the_id_and_then_the_gravest_line() {
    let lines = [
        "db stopped listening",
        "db | WARN slow",
        "db | FATAL corrupt",
        "web | took order 556369710000002",
    ];
    let chosen = choose_telling(lines.into_iter(), "id 556369710000002 is lost", 2);
    assert_eq!(chosen, lines[2..]);
}

#[test]
fn shape_keeps_the_words_and_a_failed_status() {
    let same = |one, other| shape(one) == shape(other);
    assert!(same("10:00:01.412 paid 17", "10:00:02.007 paid 18"));
    assert!(same("GET / 200 412", "GET / 200 3"));
    assert!(same("took 412 ms", "took 12 ms"));
    assert!(!same("GET / 200 3", "GET / 502 3"));
    assert!(!same("response:200", "response:502"));
    assert!(!same(
        r#"{"ts":1,"level":"info","msg":"paid"}"#,
        r#"{"ts":1,"level":"warn","msg":"paid"}"#
    ));
}

#[test]
fn unknown_secrets_in_a_log_are_masked() {
    for line in [
        "FATAL: postgres://shop:correct-horse@db/ is down",
        "env: API_TOKEN=correct-horse",
        "env: JWT=correct-horse",
        "psk=correct-horse",
        r#"{"password": "correct-horse"}"#,
    ] {
        let quoted = quote(&book(&format!("30 db {line}")), after_outage());
        assert!(!quoted[0].contains("horse"), "{line}");
    }
    for plain in [
        "FATAL: password authentication failed",
        "KeyError: 'DATABASE_URL'",
    ] {
        assert_eq!(mask_apparent_secrets(plain), plain);
    }
}
