//! The rules for modes, links, pipes and devices, for both ways of writing an output file.

use std::fs::Permissions;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::process::Command;

use super::*;

type Writer = fn(&Path, &[u8], Audience) -> Result<()>;
const WRITERS: [Writer; 2] = [replace, create_new];

fn mode(path: &Path) -> u32 {
    fs::metadata(path).expect("a file").permissions().mode() & 0o777
}

fn content(path: &Path) -> String {
    fs::read_to_string(path).expect("a file")
}

#[test]
fn a_new_file_is_private_unless_it_is_meant_for_the_public() {
    for write in WRITERS {
        let folder = tempfile::tempdir().expect("a folder");
        let [private, public, usual] = ["a", "b", "c"].map(|name| folder.path().join(name));
        write(&private, b"new", Audience::Owner).expect("written");
        write(&public, b"new", Audience::Public).expect("written");
        fs::write(&usual, "follows the umask").expect("written");
        assert_eq!((mode(&private), mode(&public)), (0o600, mode(&usual)));
    }
}

#[test]
fn an_existing_file_keeps_its_mode() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("账".repeat(85));
    fs::write(&path, "old").expect("written");
    for (before, audience) in [(0o600, Audience::Public), (0o664, Audience::Owner)] {
        fs::set_permissions(&path, Permissions::from_mode(before)).expect("changed");
        replace(&path, b"new", audience).expect("written");
        assert_eq!((mode(&path), content(&path).as_str()), (before, "new"));
    }
    create_new(&path, b"newer", Audience::Owner).expect_err("it exists");
    assert_eq!(content(&path), "new");
}

#[test]
fn an_unfinished_output_changes_nothing_and_leaves_nothing() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("journal");
    fs::write(&path, "old").expect("written");
    let mut output = OutputFile::create(&path, Audience::Owner).expect("opened");
    output.write_all(b"half").and_then(|()| output.flush()).expect("written");
    drop(output);
    assert_eq!(content(&path), "old");
    assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1);
}

#[test]
fn links_stay_links_whether_or_not_their_target_exists() {
    for write in WRITERS {
        let folder = tempfile::tempdir().expect("a folder");
        let at = |name: &str| folder.path().join(name);
        fs::create_dir(at("kept")).expect("a folder");
        symlink("kept/current", at("latest")).expect("a link");
        symlink("journal", at("kept/current")).expect("a link");
        write(&at("latest"), b"first", Audience::Owner).expect("written");
        assert_eq!(content(&at("kept/journal")), "first");
        replace(&at("latest"), b"second", Audience::Owner).expect("written");
        assert_eq!(content(&at("kept/journal")), "second");
        assert!(at("latest").is_symlink() && at("kept/current").is_symlink());

        symlink("loop", at("loop")).expect("a link");
        write(&at("loop"), b"new", Audience::Owner).expect_err("the link leads nowhere");
        assert!(at("loop").is_symlink());
    }
}

#[test]
fn a_named_pipe_stays_a_pipe_and_its_reader_gets_the_content() {
    for write in WRITERS {
        let folder = tempfile::tempdir().expect("a folder");
        let pipe = folder.path().join("pipe");
        assert!(Command::new("mkfifo").arg(&pipe).status().expect("mkfifo").success());
        let reader = std::thread::spawn({
            let pipe = pipe.clone();
            move || content(&pipe)
        });
        write(&pipe, b"new", Audience::Owner).expect("written");
        assert!(fs::metadata(&pipe).expect("a pipe").file_type().is_fifo());
        assert_eq!(reader.join().expect("no panic"), "new");
    }
}

#[test]
fn a_device_is_treated_as_a_stream() {
    assert!(matches!(Destination::find(Path::new("/dev/null")), Ok(Destination::Stream)));
}

#[test]
fn a_redirected_descriptor_is_appended_to() {
    let mut log = tempfile::NamedTempFile::new().expect("a file");
    log.write_all(b"earlier, ").expect("written");
    let descriptor = PathBuf::from(format!("/dev/fd/{}", log.as_raw_fd()));
    replace(&descriptor, b"new", Audience::Owner).expect("written");
    assert_eq!(content(log.path()), "earlier, new");
}

#[test]
fn a_missing_folder_is_refused_before_a_command_does_any_work() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("missing/certificate.txt");
    let error = must_be_new(&path).expect_err("the folder is missing");
    assert_eq!(error.to_string(), format!("cannot write {}", path.display()));
    must_be_new(&folder.path().join("certificate.txt")).expect("the folder exists");
    must_be_new(Path::new("a name without a folder.txt")).expect("the current folder exists");
}
