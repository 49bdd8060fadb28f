//! The observations of a run, in pieces.

use std::io::{BufRead, BufReader, Read, Seek, SeekFrom};
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::Uri;
use banquet_core::timeline;
use schemars::JsonSchema;
use serde::Deserialize;

use super::request::parse_query;
use crate::serve::error::{ApiError, Json};
use crate::serve::model::TimelinePiece;
use crate::serve::server::Server;
use crate::serve::threads::blocking;

/// A piece ends with the line that passes this length.
const PIECE: u64 = 1 << 20;

#[derive(Deserialize, JsonSchema)]
pub struct TimelineQuery {
    /// The `next` of the previous piece.
    #[serde(default)]
    #[schemars(range(max = 4_294_967_295_u32))]
    offset: u32,
}

pub async fn show(
    State(server): State<Arc<Server>>,
    Path((project, id)): Path<(String, String)>,
    uri: Uri,
) -> Result<Json<TimelinePiece>, ApiError> {
    let mut offset = u64::from(parse_query::<TimelineQuery>(&uri)?.offset);
    let project = server.project(&project)?;
    blocking(move || {
        let mut bytes = Vec::new();
        if let Some(mut file) =
            timeline::open(&project.readable_record(&id)?.events())?.map(BufReader::new)
        {
            // A piece that began inside of a line could have half of a secret, which no mask finds.
            if offset > 0 {
                offset = offset
                    .max(file.seek(SeekFrom::Start(offset - 1))? + file.skip_until(b'\n')? as u64);
            }
            file.by_ref().take(PIECE).read_to_end(&mut bytes)?;
            file.read_until(b'\n', &mut bytes)?;
            bytes.truncate(
                bytes
                    .iter()
                    .rposition(|it| *it == b'\n')
                    .map_or(0, |it| it + 1),
            );
        }
        Ok(Json(TimelinePiece {
            text: String::from_utf8_lossy(&bytes).into(),
            next: offset + bytes.len() as u64,
        }))
    })
    .await
}
