//! Chinese help. The commands' texts come from the catalogue. The texts that clap adds are
//! overridden, or replaced when the help is printed.

use std::io::{self, Write as _};

use clap::builder::StyledStr;
use clap::{Arg, Command};
use registry_presentation::language::{self, Language};

/// The default help template of clap, with a Chinese label for the usage.
const TEMPLATE: &str = "{before-help}{about-with-newline}\n用法：{usage}\n\n{all-args}{after-help}";

/// The fixed texts that clap prints, with their Chinese.
const CLAPS: [(&str, &str); 8] = [
    ("Options:\n", "选项:\n"),
    ("Arguments:\n", "参数:\n"),
    ("Print help (see more with '--help')", "显示帮助（更多内容见 --help）"),
    ("Print help (see a summary with '-h')", "显示帮助（摘要见 -h）"),
    ("Print help", "显示帮助"),
    ("Print version", "显示版本"),
    ("Print this message or the help of the given subcommand(s)", "显示本帮助或指定命令的帮助"),
    ("[OPTIONS]", "[选项]"),
];

/// The punctuation after which a line of Chinese help may be broken.
const BREAK_AFTER: [char; 6] = ['，', '。', '：', '；', '？', '）'];

pub(super) fn with_chinese_summary(command: Command) -> Command {
    match told(command.get_about()) {
        Some(about) => command.about(about),
        None => command,
    }
}

pub(super) fn in_chinese(command: Command) -> Command {
    let command = with_chinese_summary(command);
    let command = match told(command.get_long_about()) {
        Some(long) => command.long_about(breakable(&long)),
        None => command,
    };
    command
        .help_template(TEMPLATE)
        .subcommand_help_heading("命令")
        .subcommand_value_name("命令")
        .mut_args(argument)
}

fn told(text: Option<&StyledStr>) -> Option<String> {
    text.map(|text| Language::Zh.say(&text.to_string()).into_owned())
}

/// Adds a space after each Chinese punctuation mark, because clap breaks lines only at spaces.
/// [`print()`] removes those spaces again.
fn breakable(text: &str) -> String {
    let parts = text.split_inclusive(BREAK_AFTER).map(|part| part.trim_start_matches(' '));
    parts.collect::<Vec<_>>().join(" ")
}

/// Translates a flag's help. The default, environment variable and possible values are appended
/// here, because clap would label them in English.
fn argument(argument: Arg) -> Arg {
    let heading = argument.get_help_heading().map(|_| "连接");
    let mut notes = Vec::new();
    let defaults = argument.get_default_values().iter().map(|value| value.to_string_lossy());
    let defaults: Vec<_> = defaults.filter(|_| !argument.is_hide_default_value_set()).collect();
    if !defaults.is_empty() {
        notes.push(format!("默认：{}", defaults.join(" ")));
    }
    if let Some(variable) = argument.get_env().filter(|_| !argument.is_hide_env_set()) {
        notes.push(format!("环境变量：{}", variable.to_string_lossy()));
    }
    let notes = match notes.is_empty() {
        true => String::new(),
        false => format!(" [{}]", notes.join("，")),
    };
    let short = told(argument.get_help()).unwrap_or_default();
    let long = told(argument.get_long_help()).unwrap_or_else(|| short.clone());
    let is_chosen = argument.get_action().takes_values() && !argument.is_hide_possible_values_set();
    let values = argument
        .get_possible_values()
        .into_iter()
        .filter(|value| is_chosen && !value.is_hide_set());
    let values: Vec<(String, String)> = values
        .map(|value| (value.get_name().to_owned(), told(value.get_help()).unwrap_or_default()))
        .collect();
    let names: Vec<&str> = values.iter().map(|(name, _)| name.as_str()).collect();
    let (mut short, mut long) = (short + &notes, long + &notes);
    if !values.is_empty() {
        short += &format!(" [可选值：{}]", names.join(", "));
        long += "\n\n可选值：";
        for (name, meaning) in &values {
            long += &format!("\n- {name}：{meaning}");
        }
    }
    let is_listed = argument.get_action().takes_values();
    argument
        .help(breakable(&short))
        .long_help(breakable(&long))
        .help_heading(heading)
        .hide_default_value(is_listed)
        .hide_env(is_listed)
        .hide_possible_values(is_listed)
}

/// Prints help or the version.
pub(super) fn print(shown: &clap::Error) -> io::Result<()> {
    if language::chosen() == Language::En {
        return shown.print();
    }
    let mut text = shown.render().to_string();
    for (en, zh) in CLAPS {
        text = text.replace(en, zh);
    }
    for sign in BREAK_AFTER {
        text = text.replace(&format!("{sign} "), &sign.to_string());
    }
    match shown.use_stderr() {
        true => io::stderr().lock().write_all(text.as_bytes()),
        false => io::stdout().lock().write_all(text.as_bytes()),
    }
}
