use std::os::unix::fs::{PermissionsExt as _, symlink};

use toml_edit::value;

use super::*;

#[test]
fn the_file_is_found_as_other_programs_find_theirs() {
    let found = |variables: &[(&str, &str)]| {
        let value = |name: &str| {
            variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.into())
        };
        path_by(value, Some("/home/li".into()))
    };
    let named = [("REGISTRYCTL_CONFIG", "/etc/c.toml"), ("XDG_CONFIG_HOME", "/x")];
    assert_eq!(found(&named), Some("/etc/c.toml".into()));
    let usual = "/home/li/.config/registryctl/contexts.toml";
    assert_eq!(found(&[("XDG_CONFIG_HOME", "/x")]), Some("/x/registryctl/contexts.toml".into()));
    assert_eq!(found(&[("XDG_CONFIG_HOME", "x"), ("REGISTRYCTL_CONFIG", "")]), Some(usual.into()));
    assert_eq!(path_by(|_| None, None), None);
}

#[test]
fn a_broken_file_says_where() {
    let cases = [
        ("current = \"a\"\n\n[contexts.a\n", "line 3 of /home/li/contexts.toml"),
        ("[contexts.a]\nendpoints = 5\n", "line 2 of /home/li/contexts.toml"),
        ("[contexts.a]\n\nlanguage = \"fr\"\n", "line 3 of /home/li/contexts.toml"),
    ];
    for (text, place) in cases {
        let error = Contexts::of(text).expect_err(text);
        assert_eq!(error.place, place, "{error:?}");
        assert!(!error.why.is_empty() && !error.why.contains('\n'), "{error:?}");
    }
}

#[test]
fn paths_of_people_are_beneath_the_file() {
    let contexts = Contexts::of("[contexts.a]\nidentity = \"pki/bank-102\"").expect("a good file");
    let identity = contexts.named("a").expect("it is there").identity.clone();
    assert_eq!(identity, Some("/home/li/pki/bank-102".into()));
}

#[test]
fn a_change_keeps_what_it_does_not_know() {
    let folder = tempfile::tempdir().expect("a folder");
    let (path, link) = (folder.path().join("kept.toml"), folder.path().join("link.toml"));
    let text = "# mine\ncolour = \"none\"\n\n[contexts.a] # work\nnote = 1\n";
    fs::write(&path, text).expect("written");
    symlink(&path, &link).expect("a link");
    let after = Contexts::change_at(&link, |_, document| {
        document["current"] = value("a");
        Ok(())
    });
    assert!(after.expect("changed").is_current("a"));
    let written = fs::read_to_string(&path).expect("there");
    for kept in ["# mine", "colour = \"none\"", "[contexts.a] # work", "note = 1"] {
        assert!(written.contains(kept), "{kept}: {written}");
    }
    assert!(fs::symlink_metadata(&link).expect("there").is_symlink());
    let mode = fs::metadata(&path).expect("there").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn a_file_that_cannot_be_read_is_not_written_over() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("contexts.toml");
    fs::write(&path, "[contexts.a").expect("written");
    Contexts::change_at(&path, |_, _| Ok(())).expect_err("broken");
    assert_eq!(fs::read_to_string(&path).expect("there"), "[contexts.a");
}

#[test]
fn commands_at_once_forget_nothing_of_each_other() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("new/contexts.toml");
    std::thread::scope(|scope| {
        for number in 0..8 {
            let path = &path;
            scope.spawn(move || {
                let changed = Contexts::change_at(path, |_, document| {
                    document[&format!("key-{number}")] = value(number);
                    Ok(())
                });
                changed.expect("changed");
            });
        }
    });
    let written = fs::read_to_string(&path).expect("there");
    assert_eq!(written.lines().count(), 8, "{written}");
}

/// A running sandbox locks the folder that has its contexts file.
#[test]
fn a_change_does_not_wait_for_ever_for_a_locked_folder() {
    let folder = tempfile::tempdir().expect("a folder");
    let lock = registry_client::folder::open_lock(folder.path()).expect("a lock");
    lock.lock().expect("locked");
    let after = Contexts::change_at(&folder.path().join("contexts.toml"), |_, document| {
        document["current"] = value("a");
        Ok(())
    });
    assert!(after.expect("changed").is_current("a"));
}
