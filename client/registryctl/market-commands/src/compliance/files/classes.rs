//! The names by which a file may give an installation's class.

use registry_client::proto::InstallationClass;

/// Each class with its other names. A file in Chinese is written with the first Chinese name.
pub(crate) const CLASSES: &[(&str, &[&str])] = &[
    ("coal-large", &["300MW等级以上常规燃煤机组", "300MW以上常规燃煤机组", "大型常规燃煤机组"]),
    ("coal-small", &["300MW等级及以下常规燃煤机组", "300MW及以下常规燃煤机组", "小型常规燃煤机组"]),
    (
        "coal-unconventional",
        &["非常规燃煤机组", "燃煤矸石、煤泥、水煤浆等非常规燃煤机组", "燃煤循环流化床机组"],
    ),
    ("gas", &["燃气机组", "燃气"]),
    ("clinker", &["熟料生产线", "水泥熟料生产线", "熟料"]),
    ("steelworks", &["钢铁企业", "钢铁全厂", "钢铁联合企业"]),
    ("sintering", &["烧结工序", "烧结"]),
    ("ironmaking", &["炼铁工序", "炼铁"]),
    ("potline", &["电解铝系列", "铝电解工序", "电解系列", "电解铝"]),
];

const PREFIX: &str = "INSTALLATION_CLASS_";

/// Returns the class with this English name from [`CLASSES`].
pub(crate) fn class(name: &str) -> Option<InstallationClass> {
    let wire_name = format!("{PREFIX}{}", name.to_ascii_uppercase().replace('-', "_"));
    InstallationClass::from_str_name(&wire_name).filter(|it| *it != InstallationClass::Unspecified)
}

/// Returns the English name under which [`CLASSES`] lists a class.
pub(crate) fn name(class: InstallationClass) -> String {
    class.as_str_name().trim_start_matches(PREFIX).to_ascii_lowercase().replace('_', "-")
}
