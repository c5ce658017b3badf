//! Translates operating system errors, whose texts are not in our sources.

/// The error texts of Linux, with their Chinese.
const ERRORS: [(&str, &str); 20] = [
    ("No such file or directory", "没有该文件或目录"),
    ("Permission denied", "没有权限"),
    ("Operation not permitted", "不允许此操作"),
    ("File exists", "文件已存在"),
    ("Is a directory", "这是一个目录"),
    ("Not a directory", "这不是目录"),
    ("Directory not empty", "目录不为空"),
    ("File name too long", "文件名过长"),
    ("Read-only file system", "文件系统只读"),
    ("No space left on device", "磁盘空间不足"),
    ("Disk quota exceeded", "超出磁盘限额"),
    ("Input/output error", "读写错误"),
    ("Too many open files", "打开的文件过多"),
    ("Broken pipe", "管道已断开"),
    ("Address already in use", "地址已被占用"),
    ("Connection refused", "连接被拒绝"),
    ("Connection reset by peer", "连接被对方重置"),
    ("Connection timed out", "连接超时"),
    ("Network is unreachable", "网络不可达"),
    ("No route to host", "无法到达该主机"),
];

/// Translates the text of a `std::io::Error` that ends with an OS error number.
pub(super) fn error(text: &str) -> Option<String> {
    let (said, number) = text.strip_suffix(')')?.split_once(" (os error ")?;
    let number: u32 = number.parse().ok()?;
    let (_, zh) = ERRORS.iter().find(|(en, _)| *en == said)?;
    Some(format!("{zh}（系统错误 {number}）"))
}
