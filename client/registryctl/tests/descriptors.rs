//! The program with a standard output and a standard error that nobody reads or that have no
//! room, against a node that opens accounts: what it does and returns stays the same.

mod account_node;
mod isolated;

use std::fs::File;
use std::io::pipe;
use std::process::{Output, Stdio};

use account_node::Bed;

/// What a descriptor leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Read,
    /// `| head`, and head has ended.
    Unread,
    /// `> file`, and the disk is full.
    Full,
    /// `>&-`.
    Closed,
}

impl End {
    const ALL: [Self; 4] = [Self::Read, Self::Unread, Self::Full, Self::Closed];

    fn stdio(self) -> Stdio {
        match self {
            Self::Read | Self::Closed => Stdio::piped(),
            Self::Unread => {
                let (reader, writer) = pipe().expect("a pipe");
                drop(reader);
                writer.into()
            }
            Self::Full => {
                File::options().write(true).open("/dev/full").expect("Linux has it").into()
            }
        }
    }
}

impl Bed {
    fn run(&self, line: &str, [out, err]: [End; 2]) -> Output {
        let close =
            |end: End, how: &str| if end == End::Closed { how.to_owned() } else { String::new() };
        let script = format!("exec \"$@\" {} {}", close(out, ">&-"), close(err, "2>&-"));
        isolated::command("/bin/sh")
            .args(["-c", &script, "sh", env!("CARGO_BIN_EXE_registryctl")])
            .args(line.split(' '))
            .args(["--endpoints", &self.address, "--identity", "pki/registry-officer-1"])
            .current_dir(self.dir.path())
            // The library's own account of every attempt goes to standard error too.
            .env("REGISTRYCTL_LOG", "debug")
            .stdin(Stdio::null())
            .stdout(out.stdio())
            .stderr(err.stdio())
            .output()
            .expect("a shell")
    }

    fn opened(&self) -> u64 {
        self.request_ids().len() as u64
    }
}

fn told(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Every pair of ends.
fn ends() -> impl Iterator<Item = [End; 2]> {
    End::ALL.into_iter().flat_map(|out| End::ALL.map(|err| [out, err]))
}

#[test]
fn a_write_that_was_carried_out_ends_well_whoever_can_read_it() {
    let bed = Bed::new();
    for (before, ends) in (0..).zip(ends()) {
        let form = if before % 2 == 0 { "table" } else { "json" };
        let open = format!("account open --uscc U --name N --output {form}");
        let done = bed.run(&open, ends);
        assert_eq!(done.status.code(), Some(0), "{ends:?}: {}", told(&done));
        assert_eq!(bed.opened(), before + 1, "{ends:?}: once");
        // The account's number is not lost while anybody can be told.
        let account = (4_000 + before).to_string();
        let on = match ends {
            [End::Read, _] => &done.stdout,
            [End::Full, End::Read] => &done.stderr,
            _ => continue,
        };
        assert!(String::from_utf8_lossy(on).contains(&account), "{ends:?}: {}", told(&done));
    }
}

#[test]
fn an_answer_that_has_no_room_is_a_fault_of_its_own() {
    let bed = Bed::new();
    for ends in ends() {
        let done = bed.run("account list", ends);
        let expected = if ends[0] == End::Full { 1 } else { 0 };
        assert_eq!(done.status.code(), Some(expected), "{ends:?}: {}", told(&done));
        if ends == [End::Full, End::Read] {
            let told = told(&done);
            assert!(told.contains("cannot be written to standard output"), "{told}");
            assert!(told.contains("nothing was changed"), "{told}");
        }
    }
    let done = bed.run("account list --output json", [End::Full, End::Read]);
    assert!(told(&done).contains("\"reason\": \"FILE\""), "{}", told(&done));
}

#[test]
fn a_refusal_stays_a_refusal() {
    let bed = Bed::new();
    for ends in ends() {
        let done = bed.run("account open --uscc U --name=", ends);
        assert_eq!(done.status.code(), Some(3), "{ends:?}: {}", told(&done));
    }
    assert_eq!(bed.opened(), 0);
}
