//! What every connection to a machine with PowerShell must hold to.

use std::fs;

use banquet_sdk::{Connection, Exec, Stream};
use tempfile::TempDir;

use crate::checks::{Checks, During, Outcome, expect, expect_eq, run_checks};
use crate::command::{Lines, answer, code, first_line};
use crate::files::noise;
use crate::subject::unique;

pub(super) async fn all(checks: &mut Checks<'_>, connection: &dyn Connection) {
    run_checks! { checks,
        "exit codes" => exit_codes(connection),
        "streams are apart and complete" => streams(connection),
        "stdin arrives" => stdin(connection),
        "environment arrives verbatim" => environment(connection),
        "dropping exec ends the command" => dropped(connection),
        "files come back as they were sent" => files(connection),
    }
}

async fn exit_codes(connection: &dyn Connection) -> Outcome {
    let long = format!("\u{feff}# {}\nexit 5", "long ".repeat(9000));
    for (command, wanted) in [
        ("'fine'", 0),
        (&long, 5),
        ("throw 'no'", 1),
        ("if (", 1),
        ("No-Such-Command", 1),
        ("powershell -NoProfile -Command exit 7", 7),
    ] {
        expect_eq(
            &format!("{command:.40}"),
            code(connection, command).await?,
            wanted,
        )?;
    }
    Ok(())
}

async fn streams(connection: &dyn Connection) -> Outcome {
    let exec = Exec::new(
        "[Console]::Out.Write(\"ä`r`n\" * 99999 + 'last'); [Console]::Error.Write('end')",
    );
    let (out, err) = (Lines::default(), Lines::default());
    tokio::try_join!(connection.exec(&exec, &out), connection.exec(&exec, &err))
        .during("two commands at once")?;
    expect(
        out.of(Stream::Out) == "ä\n".repeat(99999) + "last",
        "all of standard output",
    )?;
    expect_eq("standard error", &*err.of(Stream::Err), "end")
}

async fn stdin(connection: &dyn Connection) -> Outcome {
    for (command, size, wanted) in [
        ("[Console]::In.ReadToEnd().Length", 1_000_000, "1000000"),
        ("[Console]::In.ReadToEnd().Length", 0, "0"),
        ("'unread'", 3_000_000, "unread"),
    ] {
        expect_eq(
            command,
            &*answer(connection, &Exec::new(command).stdin(vec![b'x'; size])).await?,
            wanted,
        )?;
    }
    Ok(())
}

async fn environment(connection: &dyn Connection) -> Outcome {
    let value = "a=b 'c' \"d\" ’e’ $HOME `n $(id) %PATH% \\ ä 日本\n second line ";
    let mut exec = Exec::new("$env:VALUE; [Environment]::CommandLine.Contains('second line')");
    exec.environment.insert("VALUE", value);
    expect_eq(
        "the variable, and whether it is an argument",
        answer(connection, &exec).await?,
        format!("{value}\nFalse"),
    )
}

async fn dropped(connection: &dyn Connection) -> Outcome {
    let child = first_line(
        connection,
        &Exec::new("powershell -NoProfile -Command '$PID; Start-Sleep 600'"),
    )
    .await?;
    let wait = format!(
        "Get-Process | Where-Object Id -eq {child} | Wait-Process -Timeout 30 -ErrorAction Stop"
    );
    expect_eq(
        "waiting for the end of its child",
        code(connection, &wait).await?,
        0,
    )
}

async fn files(connection: &dyn Connection) -> Outcome {
    let local = TempDir::new().during("temporary directory")?;
    let (tree, deep) = (local.path().join("tree"), "long-name/".repeat(30));
    let files = [
        (format!("{deep}large"), noise(2_500_000)),
        ("it's ‘$a’ `[ä] %b%".into(), b"one\r\n".into()),
        ("empty".into(), Vec::new()),
    ];
    fs::create_dir_all(tree.join(&deep).join("nothing")).during("mkdir")?;
    for (name, content) in &files {
        fs::write(tree.join(name), content).during("write")?;
    }
    let top = format!(r"$env:TEMP\conformance {}", unique());
    let remote = format!(r"{top}\tree");

    connection.upload(&[&tree], &top).await.during("upload")?;
    answer(
        connection,
        &Exec::new(format!(r#"Set-Content "{remote}\empty" changed"#)),
    )
    .await?;
    connection
        .upload(&[&tree], &top)
        .await
        .during("second upload")?;
    fs::remove_dir_all(&tree).during("remove")?;
    connection
        .download(&[&remote], local.path())
        .await
        .during("download")?;
    for (name, content) in &files {
        expect(
            fs::read(tree.join(name)).during(name)? == *content,
            format_args!("the same content of {name}"),
        )?;
    }
    expect(
        tree.join(&deep).join("nothing").is_dir(),
        "the empty directory",
    )?;

    // Windows PowerShell may not reach the long path.
    code(
        connection,
        &format!(r#"Remove-Item -Recurse -Force "{top}""#),
    )
    .await?;
    let missing = connection
        .download(&[&format!(r"{top}\missing")], local.path())
        .await;
    expect(
        missing.is_err_and(|error| error.message.contains(&top)),
        "an error that names a missing path",
    )
}
