//! Histories for other checkers: JSON lines, and EDN as Jepsen writes it.
//!
//! `ok` is done, `fail` certainly not done, `info` never known. A traced simulation leaves
//! `target/chaos/seed-N.jsonl` and `.edn`; real nodes leave theirs in `target/chaos/cluster`.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::{Answered, History, Operation, Question};

impl History {
    /// Writes `<name>.jsonl`, a line for each question with its answer, and `<name>.edn`,
    /// a map for each beginning and each end in the order of time.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn export(&self, folder: &Path, name: &str) -> anyhow::Result<()> {
        fs::create_dir_all(folder).with_context(|| format!("making {}", folder.display()))?;
        let operations = self.operations();
        let write = |ending: &str, into: &dyn Fn(&mut BufWriter<File>) -> io::Result<()>| {
            let path = folder.join(format!("{name}.{ending}"));
            let written = File::create(&path).and_then(|file| {
                let mut file = BufWriter::new(file);
                into(&mut file)?;
                file.flush()
            });
            written.with_context(|| format!("writing {}", path.display()))
        };
        write("jsonl", &|file| {
            operations.iter().try_for_each(|it| writeln!(file, "{}", as_json(it)))
        })?;
        write("edn", &|file| write_edn(&operations, file))
    }
}

/// What was asked, in one word.
fn function(question: &Question) -> &'static str {
    if question.is_read() { "read" } else { "write" }
}

/// As Jepsen calls it: done, not done, or nobody knows.
fn kind(answer: &Answered) -> &'static str {
    match answer {
        Answered::At(..) => "ok",
        Answered::Refused(_) | Answered::Not => "fail",
        Answered::Unknown | Answered::Wrong(_) => "info",
    }
}

fn as_json(operation: &Operation) -> Value {
    let (answer, stamp) = match &operation.answer {
        Answered::At(stamp, found) => (Some(found), Some(stamp)),
        Answered::Refused(reason) | Answered::Wrong(reason) => (Some(reason), None),
        Answered::Not | Answered::Unknown => (None, None),
    };
    json!({
        "process": operation.process,
        "actor": operation.actor,
        "f": function(&operation.question),
        "value": operation.question.subject(),
        "request_id": operation.question.request_id(),
        "asked_at_us": operation.asked_at.as_micros() as u64,
        "answered_at_us": operation.answered_at.as_micros() as u64,
        "type": kind(&operation.answer),
        "answer": answer,
        "term": stamp.map(|it| it.term),
        "log_index": stamp.map(|it| it.log_index),
        "stale_ms": stamp.filter(|it| it.stale).map(|it| it.stale_ms),
    })
}

fn write_edn(operations: &[Operation], out: &mut impl Write) -> io::Result<()> {
    // At the same moment an end comes before a beginning: each process does one thing at a time.
    let ends = operations.iter().map(|it| (it.answered_at, false, it));
    let begins = operations.iter().map(|it| (it.asked_at, true, it));
    let mut moments: Vec<(Duration, bool, &Operation)> = ends.chain(begins).collect();
    moments.sort_by_key(|moment| (moment.0, moment.1));
    let quoted = |text: &str| Value::from(text).to_string();
    for ((at, is_begin, operation), index) in moments.into_iter().zip(0_u64..) {
        let Operation { process, question, answer, .. } = operation;
        let kind = if is_begin { "invoke" } else { kind(answer) };
        let found = match answer {
            Answered::At(_, found) if !is_begin => quoted(found),
            _ => "nil".to_owned(),
        };
        writeln!(
            out,
            "{{:index {index}, :process {process}, :type :{kind}, :f :{}, :value [{} {found}], \
             :time {}}}",
            function(question),
            quoted(&question.subject()),
            at.as_nanos()
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_question_has_a_beginning_and_an_end_in_the_order_of_time() {
        let operation = |process, asked_ms, answered_ms, answer| Operation {
            process,
            actor: "auditor/1".to_owned(),
            question: Question::Account { id: 7, stale_ok: false },
            asked_at: Duration::from_millis(asked_ms),
            answered_at: Duration::from_millis(answered_ms),
            answer,
        };
        let found = Answered::At(Box::default(), "5 \"fen\"".to_owned());
        let history = [operation(0, 2, 5, found), operation(1, 1, 2, Answered::Not)];
        let mut edn = Vec::new();
        write_edn(&history, &mut edn).expect("written");
        let edn = String::from_utf8(edn).expect("text");
        let lines: Vec<&str> = edn.lines().collect();
        assert_eq!(
            lines,
            [
                r#"{:index 0, :process 1, :type :invoke, :f :read, :value ["account 7" nil], :time 1000000}"#,
                r#"{:index 1, :process 1, :type :fail, :f :read, :value ["account 7" nil], :time 2000000}"#,
                r#"{:index 2, :process 0, :type :invoke, :f :read, :value ["account 7" nil], :time 2000000}"#,
                r#"{:index 3, :process 0, :type :ok, :f :read, :value ["account 7" "5 \"fen\""], :time 5000000}"#,
            ]
        );
    }
}
