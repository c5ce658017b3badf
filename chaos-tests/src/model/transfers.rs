//! Transfers without a trade: who decides them, who is liable, and their public register.

use registry_ledger::{
    AccountId, ComplianceCommand, ComplianceReceipt, InstrumentCode, ProvinceCode, Quantity,
    Reason, Reorganisation, Succession, TransferCause,
};

use super::positions::Position;
use super::{Model, Outcome, Refused, check_text, refuse};

const GIVER: &str = "from_account_id";
const LIABLE: &str = "liable_account_id";

impl Model {
    pub(super) fn transfer(&mut self, command: &ComplianceCommand) -> Outcome {
        let &ComplianceCommand::Transfer {
            cause, from, to, part, ref document, succession, ..
        } = command
        else {
            unreachable!("a transfer")
        };
        self.check_open(from, GIVER)?;
        self.check_open(to, "to_account_id")?;
        if from == to {
            return refuse(Reason::SelfTransfer, "to_account_id");
        }
        if cause != TransferCause::Court {
            self.check_own_will(from, GIVER)?;
        }
        let moved = self.to_be_moved(from, part)?;
        check_text(document, 200, "document")?;
        check_province(self.deciding_province(cause, from, to), succession.province)?;
        self.check_liable(cause, [from, to], succession)?;
        for (instrument, quantity) in &moved {
            let tonnes = i128::from(quantity.0);
            self.post(from, *instrument, Position::Registered, -tonnes);
            self.post(to, *instrument, Position::Registered, tonnes);
        }
        if cause != TransferCause::Court {
            let number = self.reorganisations.len() as u64 + 1;
            let (document, registered_at) = (document.clone(), self.now);
            let entry =
                Reorganisation { number, cause, from, to, succession, document, registered_at };
            self.reorganisations.push(entry);
            self.inherit_by_transfer(cause, [from, to], &moved);
        }
        Ok(ComplianceReceipt::Transferred { from, to, moved }.into())
    }

    /// A part of one instrument, or all that is registered.
    fn to_be_moved(
        &self,
        from: AccountId,
        part: Option<(InstrumentCode, Quantity)>,
    ) -> Result<Vec<(InstrumentCode, Quantity)>, Refused> {
        if let Some((instrument, quantity)) = part {
            self.check_registered(from, instrument, quantity)?;
            return Ok(vec![(instrument, quantity)]);
        }
        let all = self.positions.instruments_of(from).into_iter();
        let holding = all.map(|code| (code, self.positions.holding(from, code).registered));
        let moved: Vec<_> = holding.filter(|(_, quantity)| quantity.0 > 0).collect();
        if moved.is_empty() { refuse(Reason::InsufficientHolding, GIVER) } else { Ok(moved) }
    }

    /// The province of an emitter that merges or divides. It also decides on a successor outside
    /// the province.
    pub(super) fn deciding_province(
        &self,
        cause: TransferCause,
        giver: AccountId,
        receiver: AccountId,
    ) -> Option<ProvinceCode> {
        let reorganises = matches!(cause, TransferCause::Merger | TransferCause::Division)
            || (cause == TransferCause::Succession
                && self.province_of(giver) != self.province_of(receiver));
        self.firm_province(giver).ok().filter(|_| reorganises)
    }

    fn check_liable(
        &self,
        cause: TransferCause,
        [giver, receiver]: [AccountId; 2],
        succession: Succession,
    ) -> Result<(), Refused> {
        let by_court = cause == TransferCause::Court;
        match succession.liable {
            Some(liable) if by_court || ![giver, receiver].contains(&liable) => {
                refuse(Reason::OutOfRange, LIABLE)
            }
            None if !by_court && self.has_open_obligation(giver) => {
                refuse(Reason::FieldMissing, LIABLE)
            }
            _ => Ok(()),
        }
    }
}

fn check_province(
    decides: Option<ProvinceCode>,
    named: Option<ProvinceCode>,
) -> Result<(), Refused> {
    match decides {
        _ if named == decides => Ok(()),
        Some(_) => refuse(Reason::WrongDeciders, "province"),
        None => refuse(Reason::OtherProvince, "province"),
    }
}
