//! Distinguishes a reason for an exemption from the words with which clerks fill an empty cell.

use crate::base::validation::text::comparable;

/// The words for "none". This list is part of the rules, so changing it needs a new version.
const NONE_WORDS: &str = "无 無 暂无 均无 没有 否 不 不是 非 未 空 空白 零 不涉及 未涉及 不适用 不存在 不属于 \
    不符合 不予 不需要 无需 不享受 未申请 无此项 未填 未填写 待定 \
    N NA NAN NO NOT NON NONE NIL NULL FALSE X NOTAPPLICABLE DOESNOTAPPLY";
/// Words that add nothing to a word for "none", as in 无豁免情形 or "not exempt".
const FILLERS: [&str; 8] =
    ["豁免", "情形", "情况", "原因", "条件", "EXEMPTION", "EXEMPTED", "EXEMPT"];

/// Returns whether a text says more than "none". Punctuation and zeros say nothing.
pub(super) fn is_reason(text: &str) -> bool {
    let mut letters = comparable(text);
    letters.retain(|letter| matches!(letter, 'A'..='Z' | '1'..='9' | '\u{4e00}'..='\u{9fff}'));
    if letters.is_empty() {
        return false;
    }
    let core = FILLERS.into_iter().fold(letters, |rest, filler| rest.replace(filler, ""));
    !NONE_WORDS.split(' ').any(|word| word == core)
}
