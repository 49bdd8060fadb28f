//! Times in records.

use super::Sample;

#[test]
fn times_are_written_as_seconds_and_moments_and_read_again_exactly() {
    for micros in [0, 1, 1_500, 333_333, 86_400_000_001, 123_456_789_012] {
        let sample = Sample {
            number: 1,
            planned: 1_700_000_000_000_000 + micros,
            late: micros,
            took: micros / 3,
            error: None,
        };
        let json = serde_json::to_string(&sample).expect("JSON");
        let read: Sample = serde_json::from_str(&json).expect("a sample");
        assert_eq!(read, sample, "{json}");
    }
    let sample =
        r#"{"number":1,"planned":"2023-11-14T22:13:20.0015Z","late":0.00001,"took":0.0015}"#;
    let read: Sample = serde_json::from_str(sample).expect("a sample");
    assert_eq!(serde_json::to_string(&read).expect("JSON"), sample);
    assert_eq!(
        (read.planned, read.late, read.took),
        (1_700_000_000_001_500, 10, 1_500)
    );
}
