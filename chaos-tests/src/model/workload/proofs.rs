//! A policy, certificates of whatever there is, and keys.

use registry_client::proof::{KeyKind, NamedKey, PublicKey};
use registry_ledger::{CertificateSubject, Command, PledgeId, ProofCommand};

use super::{Asked, Workload};
use crate::model::Model;

impl Workload {
    pub(super) fn proof_call(&mut self, model: &Model) -> Option<Asked> {
        let (key, document) = ([u8::try_from(self.rng.below(4)).ok()?; 32], self.document());
        let command = match self.rng.below(10) {
            0..7 if !model.proofs.has_policy => {
                ProofCommand::SetPolicy { origin: "model".to_owned(), text: policy()? }
            }
            0 => ProofCommand::RegisterKey { holder: "bank/102".to_owned(), key, document },
            1 => ProofCommand::RevokeKey { key, document },
            2 => {
                let firm = format!("firm/{}", self.some_emitter(model)?.0);
                let pledge = CertificateSubject::Pledge(PledgeId(self.rng.below(5)));
                return Some((firm, Command::Proof(ProofCommand::Certify(pledge))));
            }
            _ => ProofCommand::Certify(self.matter(model)?),
        };
        Some((self.officer(), Command::Proof(command)))
    }

    fn matter(&mut self, model: &Model) -> Option<CertificateSubject> {
        Some(match self.rng.below(4) {
            0 => CertificateSubject::Pledge(PledgeId(self.rng.below(20))),
            1 => {
                let line = *self.rng.pick(&model.obligations())?;
                CertificateSubject::Compliance { account: line.account, year: line.year }
            }
            2 => {
                let it = self.rng.pick(model.cancellations())?;
                CertificateSubject::Cancellation {
                    account: self.or_stranger(model, it.account),
                    number: it.number,
                }
            }
            _ => {
                let it = self.rng.pick(model.surrenders())?;
                CertificateSubject::Surrender {
                    account: self.or_stranger(model, it.account),
                    number: it.number,
                }
            }
        })
    }
}

/// One that the auditor reads; nobody has its secrets.
fn policy() -> Option<String> {
    let key = |kind, byte| NamedKey::new("model", kind, PublicKey([byte; 32])).ok();
    let (log, witness) = (key(KeyKind::Log, 1)?, key(KeyKind::Cosigner, 2)?);
    Some(format!("log {log}\nwitness one {witness}\nquorum one\n"))
}
