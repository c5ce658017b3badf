//! The history of a pledge in sentences: the actor and the effect of each event.

use registry_client::proto::event::What;
use registry_client::proto::{
    Amendment, Event, PledgeProposed, PledgeReleased, SubstitutionOffered,
};
use registry_presentation::language::say;
use registry_presentation::output::Record;
use registry_presentation::say;
use registry_presentation::views::event;
use registry_presentation::words::{grouped, moment};
use serde_json::Value;

use super::loan_view;

/// Returns the line for one event. For a maker-checker operation, `maker` is the proposing officer,
/// if known, and the event's actor is the checker.
pub(crate) fn step(found: &Event, maker: Option<&str>) -> Record {
    let (kind, content) = event::what(found);
    let (time, actor) = (moment(found.ledger_time_ms), &found.actor);
    let told = found.what.as_ref().map_or_else(unknown, sentence);
    let record = Record::default()
        .with("event", found.event)
        .with("ledger_time_ms", found.ledger_time_ms)
        .with("actor", actor.as_str())
        .with("kind", kind)
        .with_detail("maker", maker.map_or(Value::Null, Value::from))
        .with_detail("log_index", found.log_index)
        .with_detail("content", Value::Object(content))
        .with_text(format!("{time}  {actor}  {}", say(&told)));
    let changes = match &found.what {
        Some(What::AmendmentProposed(of)) => of.amendment.as_ref().map(loan_view::changes),
        Some(What::PledgeAmended(of)) => of.amendment.as_ref().map(loan_view::changes),
        Some(What::SubstitutionOffered(of)) => {
            Some(loan_view::substitute_lines(&of.warning_price_yuan, &of.disposal_price_yuan))
        }
        _ => None,
    };
    let record = changes.into_iter().flatten().fold(record, Record::with_text);
    match maker {
        Some(maker) => record.with_text(say!("proposed by {maker}, approved by {actor}")),
        None => record,
    }
}

fn unknown() -> String {
    "an event that this release of registryctl does not recognise".to_owned()
}

fn sentence(what: &What) -> String {
    match what {
        What::PledgeProposed(offer) => offered(offer),
        What::PledgeAccepted(_) => {
            "the bank accepted the pledge, which is not in force yet".to_owned()
        }
        What::PledgeDeclined(_) => {
            "the offer was declined or withdrawn: the allowances are available again".to_owned()
        }
        What::PledgeExpired(_) => {
            "the offer expired, because it was not accepted in time: the allowances are \
             available again"
                .to_owned()
        }
        What::PledgeActivated(of) => {
            say!("in force in both cities (filing reference {})", of.filing_reference)
        }
        What::AmendedPledgeCertified(_) => {
            "a proof certificate of the pledge's status and history was issued".to_owned()
        }
        What::PledgeCertificateIssued(_) => {
            "a proof certificate of the pledge's status and effective time was issued".to_owned()
        }
        What::PledgeCertified(_) => {
            "a proof certificate of the pledge's status was issued".to_owned()
        }
        What::VerificationCodeIssued(_) => "a new verification code was issued".to_owned(),
        What::PledgeCeilingSet(of) => {
            let yuan = grouped(&of.max_secured_yuan);
            say!("the maximum secured amount is {yuan} yuan")
        }
        What::PledgeAdded(of) => say!("{} t more were pledged", grouped(of.quantity_tco2e)),
        What::PledgeReleased(of) => released(of),
        What::MarginCalled(of) => say!(
            "margin call: the margin price on {} was {} yuan, so the collateral is worth too little; more \
             collateral is due by {}",
            of.date,
            of.price_yuan,
            moment(of.cure_deadline_ms)
        ),
        What::MarginCured(of) => say!(
            "the margin call is over: the margin price on {} was {} yuan, so the collateral is \
             sufficient again",
            of.date,
            of.price_yuan
        ),
        What::PledgeDefaulted(of) => {
            say!("default declared: the bank claims {} yuan", grouped(&of.claim_yuan))
        }
        What::ClaimCorrected(of) => say!("claim corrected to {} yuan", grouped(&of.claim_yuan)),
        What::PledgeEnforcing(of) => {
            say!("the sale of the collateral was authorised ({})", of.document)
        }
        What::PledgedSold(of) => say!(
            "{} t were sold in trade {} of {}; {} t are left",
            grouped(of.quantity_tco2e),
            of.trade_number,
            of.date,
            grouped(of.left_tco2e)
        ),
        What::ProceedsPaid(of) => match of.disposed {
            true => say!(
                "{} yuan went to the bank: the proceeds were applied to the claim, and the \
                 pledge has ended",
                grouped(&of.amount_yuan)
            ),
            false => {
                say!("{} yuan of the sale proceeds were paid to the bank", grouped(&of.amount_yuan))
            }
        },
        What::ClaimPaid(of) => {
            let (yuan, left) = (grouped(&of.amount_yuan), grouped(&of.left_yuan));
            say!("the firm paid {yuan} yuan towards the bank's claim; {left} yuan remain unpaid")
        }
        What::SubstitutionOffered(offer) => other_offered(offer),
        What::Substituted(of) => say!(
            "the bank accepted the substitute collateral; {} t of {} were released",
            grouped(of.quantity_tco2e),
            of.instrument
        ),
        What::SubstitutionEnded(_) => {
            "the offer of substitute collateral ended without being accepted".to_owned()
        }
        What::Frozen(of) => say!(
            "frozen by {}: the collateral cannot be released or sold (freeze {}, {})",
            of.court,
            of.freeze_id,
            of.document
        ),
        What::FreezeExpired(of) => say!("freeze {} expired", of.freeze_id),
        What::FreezeLifted(of) => say!("freeze {} was lifted ({})", of.freeze_id, of.document),
        other => of_insurer(other).or_else(|| of_amendment(other)).unwrap_or_else(unknown),
    }
}

/// Returns the sentence of an event about an amendment, or `None` for any other event.
fn of_amendment(what: &What) -> Option<String> {
    let document = |of: &Option<Amendment>| of.clone().unwrap_or_default().document;
    Some(match what {
        What::AmendmentProposed(of) if of.amendment.iter().any(|it| !it.claim_yuan.is_empty()) => {
            say!(
                "asked for an early default, which officers must confirm ({})",
                document(&of.amendment)
            )
        }
        What::AmendmentProposed(of) => {
            say!("agreed to an amendment, which is not in effect yet ({})", document(&of.amendment))
        }
        What::PledgeAmended(of) => say!("the loan was amended ({})", document(&of.amendment)),
        What::AmendmentDeclined(of) if of.expired => {
            "the pending amendment or the agreed sale expired".to_owned()
        }
        What::AmendmentDeclined(_) => {
            "the pending amendment or the agreed sale was ended".to_owned()
        }
        What::DraftAccepted(_) => "the firm accepted the bank's draft".to_owned(),
        _ => return None,
    })
}

/// Returns the sentence of an event about the pledge's insurer, or `None` for any other event.
fn of_insurer(what: &What) -> Option<String> {
    Some(match what {
        What::InsurerNamed(of) => {
            let (insurer, policy) = (of.insurer_account_id, &of.insurance_policy);
            say!("the firm named account {insurer} as the insurer (insurance policy {policy})")
        }
        What::InsurerRemoved(of) => {
            say!("the bank removed account {} as the insurer", of.insurer_account_id)
        }
        What::ClaimTakenOver(of) => {
            let (insurer, yuan) = (of.insurer_account_id, grouped(&of.amount_yuan));
            say!(
                "the insurer, account {insurer}, paid the bank {yuan} yuan and took over the claim"
            )
        }
        What::PledgeRestored(of) => {
            let (tonnes, yuan) = (grouped(of.quantity_tco2e), grouped(&of.amount_yuan));
            say!(
                "a sale was reversed: {tonnes} t are pledged again, and {yuan} yuan are owed again"
            )
        }
        What::ProceedsForwarded(of) => {
            let (insurer, yuan) = (of.insurer_account_id, grouped(&of.amount_yuan));
            say!("these {yuan} yuan were passed on to the insurer, account {insurer}")
        }
        _ => return None,
    })
}

fn offered(offer: &PledgeProposed) -> String {
    let (tonnes, instrument) = (grouped(offer.quantity_tco2e), &offer.instrument);
    let (yuan, maturity) = (grouped(&offer.principal_yuan), &offer.maturity_date);
    let bank = offer.pledge.map(|parties| parties.pledgee_bank).unwrap_or_default();
    let contract = &offer.contract;
    say!(
        "offered {tonnes} t of {instrument} to bank {bank} for a loan of {yuan} yuan until {maturity} \
         (contract {contract})"
    )
}

fn released(of: &PledgeReleased) -> String {
    let (tonnes, left) = (grouped(of.quantity_tco2e), grouped(of.left_tco2e));
    match (of.left_tco2e, of.document.as_str()) {
        (0, "") => say!("{tonnes} t were released: the pledge has ended"),
        (_, "") => say!("{tonnes} t were released; {left} t are left"),
        (0, document) => {
            say!("{tonnes} t were released by order of a court: the pledge has ended ({document})")
        }
        (_, document) => {
            say!("{tonnes} t were released by order of a court; {left} t are left ({document})")
        }
    }
}

fn other_offered(offer: &SubstitutionOffered) -> String {
    let (tonnes, instrument) = (grouped(offer.quantity_tco2e), &offer.instrument);
    let until = moment(offer.expires_at_ms);
    say!("offered {tonnes} t of {instrument} as substitute collateral, until {until}")
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{PledgeActivated, PledgeParties};

    use super::*;

    fn told(what: What, maker: Option<&str>) -> Vec<String> {
        let found = Event {
            event: 9,
            ledger_time_ms: 1_639_622_400_000,
            actor: "registry/officer-2".to_owned(),
            what: Some(what),
            ..Default::default()
        };
        step(&found, maker).sentences().to_vec()
    }

    #[test]
    fn each_step_says_when_who_and_what() {
        let pledge = Some(PledgeParties { pledge_id: 1, pledgor_account: 3, pledgee_bank: 102 });
        let activated = PledgeActivated { pledge, filing_reference: "9".to_owned() };
        assert_eq!(
            told(What::PledgeActivated(activated), Some("registry/officer-1")),
            [
                "2021-12-16 10:40:00  registry/officer-2  in force in both cities \
                 (filing reference 9)",
                "proposed by registry/officer-1, approved by registry/officer-2"
            ]
        );
        let released = |left_tco2e| {
            let of = PledgeReleased { quantity_tco2e: 1_050, left_tco2e, ..Default::default() };
            told(What::PledgeReleased(of), None).concat()
        };
        assert!(released(0).ends_with("1,050 t were released: the pledge has ended"));
        assert!(released(2_000).ends_with("1,050 t were released; 2,000 t are left"));
    }

    /// Fails if a kind of event about a pledge has no sentence.
    #[test]
    fn every_event_about_a_pledge_has_a_sentence() {
        let protos = include_str!("../../../../../proto/registry/v1/event.proto");
        let messages = protos.split("\nmessage ").skip(1);
        let about = messages.filter(|of| {
            of.contains("PledgeParties pledge = 1") || of.contains("PledgeParties stayed")
        });
        let names: Vec<&str> = about.filter_map(|of| of.split(' ').next()).collect();
        assert!(names.len() > 15, "{names:?}");
        let own = include_str!("story_view.rs");
        for name in names {
            assert!(own.contains(&format!("        What::{name}(")), "{name} is not told");
        }
    }
}
