//! The user's folder for state that belongs to this computer, and must not roam or be synchronized.

use std::path::PathBuf;

/// Returns the subfolder `name` of the state folder, or `None` if the user has no home folder.
pub fn of(name: &str) -> Option<PathBuf> {
    let variable = if cfg!(windows) { "LOCALAPPDATA" } else { "XDG_STATE_HOME" };
    let named = std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
    let state = named.or_else(|| Some(std::env::home_dir()?.join(".local").join("state")))?;
    Some(state.join("registryctl").join(name))
}
