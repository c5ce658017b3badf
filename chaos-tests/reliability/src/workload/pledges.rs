//! Firms that offer the same tonnes in both cities at once, and banks that lend on them.

use anyhow::Context as _;
use registry_chaos_tests::market::{INSTRUMENT, bank_of};
use registry_chaos_tests::pledging::{Close, activation, offer};
use registry_client::amount::parse_fen;
use registry_client::proto::amend_pledge_request::Step;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    AmendPledgeRequest, Amendment, AmendmentConfirmation, Consistency, ListInstrumentsRequest,
    Pledge, PledgeReply, PledgeRequest, PledgeStatus, ProposePledgeRequest, VerifyPledgeRequest,
};
use registry_client::{BankClient, FirmClient, ReadClient};
use tokio::time::sleep;

use super::director::PLEDGEABLE;
use super::officers::Officers;
use super::{Caller, Desk, INTERVAL, PLEDGORS, TRADERS};
use crate::check::Broken;
use crate::history::Question;

pub(super) async fn run(desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let pledgors = TRADERS + 1..=TRADERS + PLEDGORS;
    futures::future::try_join_all(pledgors.map(|account| races(desk.clone(), account))).await?;
    desk.finished();
    Ok(())
}

/// One firm's tonnes.
struct Race {
    account: u64,
    firm: [FirmClient; 2],
    firm_calls: [Caller; 2],
    bank: [BankClient; 2],
    bank_calls: [Caller; 2],
    officers: Officers,
    reads: ReadClient,
    reader: Caller,
}

async fn races(mut desk: Desk, account: u64) -> anyhow::Result<()> {
    let race = Race::new(&desk, account)?;
    for round in 1.. {
        if !desk.works() {
            break;
        }
        let Some(close) = last_close(&race.reads).await? else {
            sleep(INTERVAL).await;
            continue;
        };
        let recognises = desk.rng.chance(50);
        race.run(&format!("{account}-{round}"), &close, recognises).await?;
    }
    Ok(())
}

/// Makes a pledge that is never released. Does nothing if no day has been settled.
pub(super) async fn make_lasting_pledge(desk: &Desk, account: u64) -> anyhow::Result<()> {
    let race = Race::new(desk, account)?;
    let Some(close) = last_close(&race.reads).await? else { return Ok(()) };
    if let Some(step) = race.propose("lasting", 0, &close).await.and_then(|reply| reply.pledge) {
        race.recognise("lasting", 0, step.pledge_id, step.version).await;
    }
    Ok(())
}

/// The last settled close, once there is one.
pub(super) async fn last_close(reads: &ReadClient) -> anyhow::Result<Option<Close>> {
    let consistency = Consistency::Linearizable.into();
    let listed = reads.list_instruments(ListInstrumentsRequest { consistency }).await;
    let Ok(listed) = listed else { return Ok(None) };
    let known = listed.instruments.into_iter().find(|it| it.instrument == INSTRUMENT);
    let known = known.context("the instrument")?;
    let price_fen = parse_fen(&known.last_close_yuan)?;
    Ok(Some(Close { date: known.last_close_date, price_fen }).filter(|it| !it.date.is_empty()))
}

impl Race {
    fn new(desk: &Desk, account: u64) -> anyhow::Result<Self> {
        let cities = ["shanghai", "wuhan"];
        let firm = |city| {
            let cluster = desk.cluster_from(&format!("firm-{account}"), city)?;
            anyhow::Ok(FirmClient::new(cluster.connector()?))
        };
        let banks = [bank_of(account), bank_of(account + 1)];
        let bank = |place: usize| {
            let cluster = desk.cluster_from(&format!("bank-{}", banks[place]), cities[place])?;
            anyhow::Ok(BankClient::new(cluster.connector()?))
        };
        Ok(Self {
            account,
            firm: [firm(cities[0])?, firm(cities[1])?],
            firm_calls: [0, 1].map(|_| desk.caller(format!("firm/{account}"))),
            bank: [bank(0)?, bank(1)?],
            bank_calls: banks.map(|bank| desk.caller(format!("bank/{bank}"))),
            officers: Officers::new(desk)?,
            reads: ReadClient::new(desk.cluster("auditor-1")?.connector()?),
            reader: desk.caller("auditor/1"),
        })
    }

    async fn propose(&self, id: &str, place: usize, close: &Close) -> Option<PledgeReply> {
        let bank = bank_of(self.account + place as u64);
        let offered = offer(self.account, bank, PLEDGEABLE, close);
        let ask = async |request_id| {
            let request = ProposePledgeRequest { request_id, ..offered.clone() };
            self.firm[place].propose_pledge(request).await
        };
        self.firm_calls[place].write("pledge", &format!("pledge-{id}-{place}"), ask).await
    }

    /// Both cities at once; who won may lend, and gives everything back.
    async fn run(&self, id: &str, close: &Close, recognises: bool) -> anyhow::Result<()> {
        let (one, other) = futures::join!(self.propose(id, 0, close), self.propose(id, 1, close));
        Broken::Duplicated.unless(one.is_none() || other.is_none(), || {
            format!("pledged twice: {one:?} and {other:?}")
        })?;
        let (place, won) = match (one, other) {
            (Some(one), _) => (0, one),
            (_, Some(other)) => (1, other),
            _ => return Ok(()),
        };
        let step = won.pledge.context("a pledge")?;
        if recognises && self.recognise(id, place, step.pledge_id, step.version).await.is_some() {
            if step.pledge_id % 2 == 1 {
                // The checker compares the lender in these reads with the lender in the log.
                let watch = async {
                    for _ in 0..4 {
                        self.verify(step.pledge_id).await;
                        sleep(INTERVAL / 4).await;
                    }
                };
                futures::join!(self.assign(id, place, step.pledge_id), watch);
            }
            let (order, target) = (format!("order {id}"), Target::PledgeId(step.pledge_id));
            let keep = format!("keep-{id}");
            let freeze = self.officers.freeze("keep a pledge", &keep, target, &order).await;
            // While a court keeps it, the bank cannot give it back.
            let lifted = self.lift(id, freeze, &order);
            return futures::try_join!(self.give_back(id, step.pledge_id), lifted).map(drop);
        }
        self.give_back(id, step.pledge_id).await
    }

    async fn verify(&self, pledge_id: u64) -> Option<Pledge> {
        let consistency = Consistency::Linearizable.into();
        let asked = self.reads.verify_pledge(VerifyPledgeRequest { pledge_id, consistency });
        self.reader.read(Question::Pledge { id: pledge_id, stale_ok: false }, asked).await?.pledge
    }

    /// Assigns a pledge to the bank in the other city. Returns `None` if a step was refused.
    async fn assign(&self, id: &str, place: usize, pledge_id: u64) -> Option<()> {
        let (other, document) = (place ^ 1, format!("assignment {id}"));
        let assignee_bank = bank_of(self.account + other as u64);
        let amendment =
            Amendment { assignee_bank, document: document.clone(), ..Default::default() };
        let request = |request_id, version, step| AmendPledgeRequest {
            request_id,
            pledge_id,
            version,
            step: Some(step),
        };
        let version = self.verify(pledge_id).await?.version;
        let propose = async |id| {
            self.firm[place]
                .amend_pledge(request(id, version, Step::Amendment(amendment.clone())))
                .await
        };
        let proposed =
            self.firm_calls[place].write("amend", &format!("amend-{id}"), propose).await?;
        let version = proposed.pledge?.version;
        for bank in [place, other] {
            let accept = async |id| {
                self.bank[bank].amend_pledge(request(id, version, Step::Acceptance(true))).await
            };
            self.bank_calls[bank].write("amend", &format!("agree-{id}"), accept).await?;
        }
        let command =
            Command::AmendmentConfirmation(AmendmentConfirmation { pledge_id, version, document });
        self.officers.carry_out("assign", &format!("assign-{id}"), command).await.map(drop)
    }

    /// Until the court that keeps it does so no more.
    async fn lift(&self, id: &str, freeze: Option<u64>, order: &str) -> anyhow::Result<()> {
        let Some(freeze_id) = freeze else { return Ok(()) };
        for attempt in 1.. {
            let request_id = format!("let-go-{id}-{attempt}");
            let lifted = self.officers.lift("let a pledge go", &request_id, freeze_id, order);
            if lifted.await.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Accepted by the bank and activated by two officers, as far as it goes.
    async fn recognise(&self, id: &str, place: usize, pledge_id: u64, version: u32) -> Option<()> {
        let accept = async |request_id| {
            self.bank[place].accept_pledge(PledgeRequest { request_id, pledge_id, version }).await
        };
        let calls = &self.bank_calls[place];
        let accepted = calls.write("accept", &format!("accept-{id}"), accept).await?;
        let version = accepted.pledge?.version;
        let command = activation(pledge_id, version);
        self.officers.carry_out("recognise", &format!("recognise-{id}"), command).await?;
        Some(())
    }

    /// Until the tonnes are free again, however far the pledge came.
    async fn give_back(&self, id: &str, pledge_id: u64) -> anyhow::Result<()> {
        for attempt in 1.. {
            let Some(pledge) = self.verify(pledge_id).await else { continue };
            let version = pledge.version;
            let place = usize::from(pledge.pledgee_bank != bank_of(self.account));
            let (bank, calls) = (&self.bank[place], &self.bank_calls[place]);
            let request_id = format!("back-{id}-{attempt}");
            match pledge.status() {
                PledgeStatus::Proposed | PledgeStatus::Accepted => {
                    let decline = async |request_id| {
                        bank.decline_pledge(PledgeRequest { request_id, pledge_id, version }).await
                    };
                    calls.write("decline", &request_id, decline).await;
                }
                PledgeStatus::Active | PledgeStatus::MarginCall => {
                    let release = async |request_id| {
                        bank.release_whole_pledge(PledgeRequest { request_id, pledge_id, version })
                            .await
                    };
                    calls.write("release", &request_id, release).await;
                }
                _ => return Ok(()),
            }
        }
        Ok(())
    }
}
