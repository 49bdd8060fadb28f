use std::time::{Duration, Instant};

use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::duration::LONGEST_DURATION;
use super::*;

fn reason<T: std::fmt::Debug>(result: Result<T, ParseError>) -> String {
    result.unwrap_err().reason().unwrap_or_default().to_owned()
}

#[test]
fn durations_add_up_their_units() {
    for (text, millis) in [
        ("0", 0),
        ("30", 30_000),
        (" 0.25 ", 250),
        (".5", 500),
        ("+5", 5_000),
        ("010", 10_000),
        ("1e3", 1_000_000),
        ("500MS", 500),
        ("1,500 ms", 1_500),
        ("2000\u{b5}s", 2),
        ("5 s", 5_000),
        ("5\u{a0}seconds", 5_000),
        ("1.5s", 1_500),
        ("2min", 120_000),
        ("1m 5s", 65_000),
        ("1H30M", 5_400_000),
        ("1h 30min", 5_400_000),
        ("1 hour, 30 minutes and 1 second", 5_401_000),
        ("PT2M", 120_000),
        ("2d", 172_800_000),
        ("1 week", 604_800_000),
    ] {
        let expected = Duration::from_millis(millis);
        assert_eq!(parse_duration(text), Ok(expected), "{text}");
    }
}

#[test]
fn refused_durations_name_the_cause() {
    for (text, cause) in [
        ("0:30", "colon"),
        ("1,5s", "`1.5`"),
        ("1,500s", "thousands or a fraction"),
        ("1M", "minutes or months"),
        ("2 years", "number of days"),
        ("2x", "`x` is not one of the units"),
        ("1m30", "no unit"),
        ("1s1m", "largest first"),
        ("1s1s", "once"),
        ("-1s", "negative"),
        ("1e18", "the limit is 1000000000000 seconds"),
        ("1e400", "too large"),
    ] {
        assert!(reason(parse_duration(text)).contains(cause), "{text}");
    }
    for text in ["", ".", "m", "soon", "inf", "NaN", "5 m x", "1.2.3", "1 2s"] {
        assert_eq!(reason(parse_duration(text)), "", "{text}");
    }
}

#[test]
fn durations_written_for_no_limit_are_capped() {
    assert_eq!(parse_duration("99999999999"), Ok(LONGEST_DURATION));
}

#[test]
fn the_base_decides_only_for_units_without_an_i() {
    for (text, decimal, binary) in [
        ("7", 7, 7),
        ("7 bytes", 7, 7),
        ("2 kB", 2000, 2048),
        ("4.35k", 4350, 4454),
        ("512M", 512_000_000, 512 << 20),
        ("512 mb", 512_000_000, 512 << 20),
        ("1.5GB", 1_500_000_000, 3 << 29),
        ("2 Gigabytes", 2_000_000_000, 2 << 30),
        ("1t", 1_000_000_000_000, 1 << 40),
        ("512MiB", 512 << 20, 512 << 20),
        ("1Gi", 1 << 30, 1 << 30),
    ] {
        assert_eq!(parse_size(text, SizeBase::Decimal), Ok(decimal), "{text}");
        assert_eq!(parse_size(text, SizeBase::Binary), Ok(binary), "{text}");
    }
    assert_eq!(parse_rate("100 KB/s"), Ok(100_000));
    assert!(
        parse_rate("10Mb/s")
            .unwrap_err()
            .to_string()
            .contains("not bits")
    );
}

#[test]
fn refused_sizes_name_the_cause() {
    for (text, cause) in [
        ("1,5GB", "`1.5`"),
        ("1.5", "needs a unit"),
        ("-1", "negative"),
        ("10Mbit/s", "not bits"),
        ("5 gigs", "`gigs` is not one of the units"),
        ("99999999TB", "the limit is 18446744073709551615 bytes"),
    ] {
        assert!(reason(parse_rate(text)).contains(cause), "{text}");
    }
    assert!(parse_size("GB", SizeBase::Decimal).is_err());
    assert!(parse_rate("1MB/h").is_err());
}

#[test]
fn percentages_ports_and_numbers() {
    for text in ["10", "10%", " 10 % ", "10.0 Percent"] {
        assert_eq!(parse_percentage(text), Ok(10.0), "{text}");
    }
    assert_eq!(parse_percentage("0.1%"), Ok(0.1));
    assert_eq!(reason(parse_percentage("101")), "it is above 100");
    assert_eq!(parse_port(" 5432 "), Ok(5432));
    assert_eq!(reason(parse_port("65536")), "it is too large");
    assert!(parse_port("22:22").is_err());
    assert_eq!(parse_integer("-1_000"), Ok(-1000));
    assert_eq!(parse_integer("18446744073709551615"), Ok(u64::MAX));
    assert_eq!(reason(parse_integer::<u8>("1.5")), "it has a fraction");
    assert!(reason(parse_integer::<u16>("65536")).ends_with("the limit is 65535"));
    assert!(reason(parse_integer::<i8>("128")).ends_with("the limit is 127"));
    assert_eq!(parse_number("-0.5"), Ok(-0.5));
    assert_eq!(parse_boolean("Yes"), Ok(true));
    assert_eq!(parse_boolean("FALSE"), Ok(false));
    assert!(parse_boolean("maybe").is_err());
}

#[test]
fn signals_by_name_and_number() {
    for text in ["SIGTERM", "sigterm", "term", "15", "-15", "-TERM"] {
        assert_eq!(parse_signal(text).as_deref(), Ok("TERM"), "{text}");
    }
    assert_eq!(parse_signal("37").as_deref(), Ok("RTMIN+3"));
    for number in (1..=31).chain(34..=64) {
        let name = parse_signal(&number.to_string()).unwrap();
        assert_eq!(parse_signal(&format!("SIG{name}")), Ok(name));
    }
    for text in ["", "0", "65", "SIG", "SIG15", "TERMINATE", "RTMAX-40"] {
        assert!(parse_signal(text).is_err(), "{text}");
    }
}

/// One of `names`, in any letter case, with or without blanks before it.
fn unit(names: &'static [&'static str]) -> impl Strategy<Value = String> {
    (select(names), " {0,2}", any::<u32>()).prop_map(|(name, blanks, capitals)| {
        let letters = name.chars().enumerate().map(|(at, letter)| {
            if (capitals >> at) & 1 == 1 {
                letter.to_ascii_uppercase()
            } else {
                letter
            }
        });
        blanks.chars().chain(letters).collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 1000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_text_causes_a_panic(
        text in "\\PC{0,12}|([-+]?[0-9]{0,45}[.,_:eE]?[0-9]{0,25} ?(ms|s|w|M|PiB|%|İ|µs)?){1,3}",
    ) {
        if let Ok(duration) = parse_duration(&text) {
            prop_assert!(Instant::now().checked_add(duration).is_some());
        }
        if let Ok(percentage) = parse_percentage(&text) {
            prop_assert!((0.0..=100.0).contains(&percentage));
        }
        if let Ok(bytes) = parse_size(&text, SizeBase::Binary) {
            prop_assert!(parse_rate(&text).unwrap() <= bytes);
        }
        if let Ok(port) = parse_port(&text) {
            prop_assert_eq!(parse_number(&text), Ok(f64::from(port)));
        }
        if let Ok(name) = parse_signal(&text) {
            prop_assert_eq!(parse_signal(&name), Ok(name));
        }
    }

    #[test]
    fn spellings_of_a_duration_agree(
        (hours, minutes, seconds, millis) in (0..1000_u64, 0..60_u64, 0..60_u64, 0..1000_u64),
        h in unit(&["h", "hr", "hours"]),
        m in unit(&["m", "min", "minutes"]),
        s in unit(&["s", "sec", "seconds"]),
        gap in select(&["", " ", ", ", " and "][..]),
    ) {
        let whole = hours * 3600 + minutes * 60 + seconds;
        let expected = Ok(Duration::from_millis(whole * 1000 + millis));
        for text in [
            format!("{whole}.{millis:03}"),
            format!("{hours}h{minutes}m{seconds}s{millis}ms"),
            format!(" {hours}{h}{gap}{minutes}{m}{gap}{seconds}.{millis:03}{s} "),
        ] {
            prop_assert_eq!(&parse_duration(&text), &expected, "{}", text);
        }
    }

    #[test]
    fn spellings_of_a_size_agree(
        kilos in 0..100_000_000_u64,
        decimal in unit(&["m", "mb", "megabytes"]),
        binary in unit(&["ki", "kib", "kibibytes"]),
    ) {
        let text = format!("{}.{:03}{decimal}", kilos / 1000, kilos % 1000);
        prop_assert_eq!(parse_size(&text, SizeBase::Decimal), Ok(kilos * 1000));
        let text = format!("{kilos}{binary}");
        prop_assert_eq!(parse_size(&text, SizeBase::Decimal), Ok(kilos * 1024));
    }

    #[test]
    fn spellings_of_a_percentage_agree(
        hundredths in 0..=10_000_u32,
        sign in unit(&["", "%", "percent"]),
    ) {
        let clean = f64::from(hundredths) / 100.0;
        prop_assert_eq!(parse_percentage(&format!("{clean}{sign}")), Ok(clean));
    }
}
