//! The commands about compliance files at the ends of every range.

use registry_ledger::{Command, FileCommand, FileHeader, FirmRow, Quantity};

use super::hostile::extreme;
use crate::model::{Model, Rng};

pub(super) fn hostile(rng: &mut Rng, model: &Model) -> Command {
    let Some(known) = model.files.files.last() else { return Command::ExpireDue };
    let (header, province) = (known.header.clone(), known.header.province);
    let file = if rng.chance(80) { known.id } else { extreme(rng) as u64 };
    Command::File(match rng.below(8) {
        0 => return Command::ExpireDue,
        1 => FileCommand::Begin(FileHeader { row_count: extreme(rng) as u32, ..header }),
        2 => FileCommand::Discard { province, file },
        3 => FileCommand::Approve { file, header, rows_sha256: known.rows_sha256 },
        _ => {
            let uscc = rng.pick(&model.accounts).map(|it| it.uscc.clone()).unwrap_or_default();
            let row = FirmRow { uscc, quantity: Quantity(extreme(rng)), ..FirmRow::default() };
            let rows = vec![row; *rng.pick(&[0, 1, 1, 2, 201]).unwrap_or(&1)];
            let part =
                if rng.chance(80) { known.parts.len() as u32 + 1 } else { extreme(rng) as u32 };
            FileCommand::Upload { province, file, part, rows }
        }
    })
}
