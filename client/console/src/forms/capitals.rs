//! Writes an amount of money in the Chinese capital numerals of cheques and contracts.

const DIGITS: [char; 10] = ['零', '壹', '贰', '叁', '肆', '伍', '陆', '柒', '捌', '玖'];

pub(super) fn of_fen(fen: u64) -> String {
    let (yuan, jiao, last) = (fen / 100, fen / 10 % 10, fen % 10);
    let whole = if yuan == 0 { String::new() } else { numeral(yuan) + "元" };
    match (jiao, last) {
        (0, 0) if yuan == 0 => "零元整".to_owned(),
        (0, 0) => whole + "整",
        (_, 0) => format!("{whole}{}角", digit(jiao)),
        (0, _) => format!("{whole}{}{}分", if yuan == 0 { "" } else { "零" }, digit(last)),
        _ => format!("{whole}{}角{}分", digit(jiao), digit(last)),
    }
}

fn digit(value: u64) -> char {
    (0..).zip(DIGITS).find(|(of, _)| *of == value).map_or('零', |(_, digit)| digit)
}

/// Writes a positive number. Each run of zeros between two digits is written as one zero.
fn numeral(number: u64) -> String {
    let units = [(100_000_000, '亿'), (10_000, '万'), (1_000, '仟'), (100, '佰'), (10, '拾')];
    let Some((size, unit)) = units.into_iter().find(|(size, _)| number >= *size) else {
        return digit(number).into();
    };
    let (head, rest) = (numeral(number / size), number % size);
    match rest {
        0 => format!("{head}{unit}"),
        _ if rest < size / 10 => format!("{head}{unit}零{}", numeral(rest)),
        _ => format!("{head}{unit}{}", numeral(rest)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_written_as_on_a_cheque() {
        for (fen, written) in [
            (0, "零元整"),
            (7, "柒分"),
            (1_000, "壹拾元整"),
            (140_950, "壹仟肆佰零玖元伍角"),
            (600_714, "陆仟零柒元壹角肆分"),
            (1_640_902, "壹万陆仟肆佰零玖元零贰分"),
            (10_700_053, "壹拾万柒仟元伍角叁分"),
            (10_000_000_100, "壹亿零壹元整"),
            (100_020_000_000_000, "壹万零贰亿元整"),
        ] {
            assert_eq!(of_fen(fen), written);
        }
    }
}
