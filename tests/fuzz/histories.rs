//! Reads any text as a history, and gives it to each check and export.
#![no_main]

use std::time::{Duration, Instant};

use banquet_history::{ExportFormat, Model, Reader};

libfuzzer_sys::fuzz_target!(|text: &str| {
    let Ok(history) = Reader::read_all(text.lines().map(|line| (None, line))) else {
        return;
    };
    let deadline = Instant::now() + Duration::from_secs(1);
    for model in Model::ALL {
        model.run(&history, &|| Instant::now() > deadline);
        model.describe_stale_reads(&history);
        for format in [ExportFormat::Edn, ExportFormat::Json] {
            let _ = model.export(&history, format);
        }
    }
});
