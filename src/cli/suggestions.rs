//! Corrects the suggestions of clap, which compares only the spelling: for `--no-strict` it would
//! suggest `--strict`, and for `restart` it would suggest `restore`.

use banquet_core::config::nearest;
use clap::error::{ContextKind, ContextValue};

use super::reference;

pub fn correct(mut error: clap::Error) -> clap::Error {
    for (invalid, suggested) in [
        (ContextKind::InvalidArg, ContextKind::SuggestedArg),
        (ContextKind::InvalidValue, ContextKind::SuggestedValue),
        (
            ContextKind::InvalidSubcommand,
            ContextKind::SuggestedSubcommand,
        ),
    ] {
        let wrong = error
            .get(invalid)
            .map(ToString::to_string)
            .unwrap_or_default();
        let mut words = match error.remove(suggested) {
            Some(ContextValue::String(word)) => vec![word],
            Some(ContextValue::Strings(words)) => words,
            _ => continue,
        };
        words.retain(|word| word.starts_with(&wrong) || nearest(&wrong, [word.as_str()]).is_some());
        if !words.is_empty() {
            error.insert(suggested, ContextValue::Strings(words));
        } else if suggested == ContextKind::SuggestedArg {
            // clap has put its suggestion into this line too.
            error.remove(ContextKind::Usage);
        }
    }
    if error.kind() == clap::error::ErrorKind::UnknownArgument {
        // The tip to write `-- --keep` would turn a wrong option into the name of an instance.
        let tips = error.get(ContextKind::Suggested).map(ToString::to_string);
        if tips.is_some_and(|it| it.contains("'-- --")) {
            error.remove(ContextKind::Suggested);
        }
    }
    suggest_step(&mut error);
    error
}

/// Points from `kitchen reboot` to `kitchen step`.
fn suggest_step(error: &mut clap::Error) {
    let steps = reference::forms()
        .filter(|it| it.is_line())
        .map(|it| it.word);
    if error.get(ContextKind::SuggestedSubcommand).is_none()
        && let Some(wrong) = error.get(ContextKind::InvalidSubcommand)
        && let Some(step) = nearest(&wrong.to_string(), steps)
    {
        let tip =
            format!("there is a step '{step}': see 'kitchen help {step}' and 'kitchen help step'");
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
}
