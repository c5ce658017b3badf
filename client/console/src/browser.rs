//! Opens the user's browser on the console.

use std::ffi::OsString;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::Stdio;

use anyhow::{Context as _, Result};
use registry_presentation::output;
use tempfile::TempPath;

/// Returns whether this machine can show a browser. A Linux server without a desktop cannot.
pub(super) fn is_available() -> bool {
    let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    cfg!(any(windows, target_os = "macos"))
        || ["BROWSER", "DISPLAY", "WAYLAND_DISPLAY"].into_iter().any(is_set)
}

/// Opens the browser on a temporary file that redirects to the console's link.
///
/// The link is not passed on the browser's command line, because it contains the access key and
/// every user of the machine can read command lines.
pub(super) fn open(link: &str) -> Result<TempPath> {
    let failed = "cannot write the file that opens the browser; use --no-browser";
    let mut file = tempfile::Builder::new();
    let mut file = file.prefix("console-").suffix(".html").tempfile().context(failed)?;
    write!(file, r#"<!doctype html><meta http-equiv="refresh" content="0;url={link}">"#)
        .context(failed)?;
    // Close the file, because a Windows program may fail to read a file that is open for writing.
    let file = file.into_temp_path();
    let path = file.to_path_buf();
    tokio::spawn(async move {
        let is_opened = match std::env::var_os("BROWSER") {
            Some(program) => open_with(program, path).await,
            None => open_with_default(path).await,
        };
        if !is_opened {
            output::note("cannot open a browser: copy the link into your browser's address bar");
        }
    });
    Ok(file)
}

async fn open_with(program: OsString, path: PathBuf) -> bool {
    let mut browser = tokio::process::Command::new(program);
    browser.arg(path).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    browser.status().await.is_ok_and(|ended| ended.success())
}

#[cfg(unix)]
async fn open_with_default(path: PathBuf) -> bool {
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    open_with(program.into(), path).await
}

#[cfg(windows)]
async fn open_with_default(path: PathBuf) -> bool {
    // The call may wait for a dialog. The runtime would wait for one of its own threads when the
    // console stops, so use a separate thread.
    let (done, result) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || done.send(open::that_detached(path).is_ok()));
    result.await.unwrap_or(false)
}
