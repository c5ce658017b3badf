//! The certificate renewal drill: gives every node TLS certificates that expire soon, and then
//! renews them without a restart.

use std::time::Instant;

use anyhow::Result;
use registry_client::proto::{GetStatusReply, ServedCertificate};
use registry_wording::text;

use crate::alerts::Situation;
use crate::rehearsal::{Rehearsal, has_alarm};

const ALARM: &str = "CERTIFICATE_ENDS";

pub(super) async fn renewed(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let from = Instant::now();
    rehearsal.note("issuing TLS certificates that expire within days to every node");
    certified(rehearsal, true).await?;
    rehearsal.note(text!(
        "every node uses the short-lived TLS certificates on both ports, and raises the alarm \
         {ALARM}"
    ));
    rehearsal.observe(&Situation::CERTIFICATES_EXPIRING).await;
    rehearsal.note("issuing TLS certificates that are valid for a year to every node");
    certified(rehearsal, false).await?;
    rehearsal.note(text!(
        "every node uses the renewed TLS certificates, and has cleared the alarm {ALARM}"
    ));
    rehearsal.measured("certificate-renewal", from).await?;
    rehearsal.whole().await
}

/// Renews the TLS certificates of one node at a time, and waits until that node serves them. With
/// `ending`, the new certificates expire within days.
async fn certified(rehearsal: &Rehearsal, ending: bool) -> Result<()> {
    for node in rehearsal.target.members() {
        let before = rehearsal.watch.said(&node).unwrap_or_default().certificates;
        rehearsal.target.renew_certificates(&node, ending).await?;
        let serves = |status: &GetStatusReply| {
            is_renewed(&before, &status.certificates) && has_alarm(status, ALARM) == ending
        };
        let what = text!("{} to use its renewed TLS certificates on both ports", node.name);
        rehearsal.wait_for_status(&node, &what, serves).await?;
    }
    Ok(())
}

fn is_renewed(before: &[ServedCertificate], now: &[ServedCertificate]) -> bool {
    let is_new = |of: &ServedCertificate| {
        !of.files_differ && before.iter().all(|old| old.certificate_sha256 != of.certificate_sha256)
    };
    now.len() == 2 && now.iter().all(is_new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_ports_must_serve_what_the_files_hold_now() {
        let of = |port: &str, sha256: u8, files_differ| ServedCertificate {
            port: port.to_owned(),
            certificate_sha256: vec![sha256].into(),
            files_differ,
            ..Default::default()
        };
        let before = [of("client", 1, false), of("peer", 2, false)];
        assert!(is_renewed(&before, &[of("client", 3, false), of("peer", 4, false)]));
        for not_yet in [
            vec![of("client", 3, false), of("peer", 2, true)],
            vec![of("client", 3, false), of("peer", 4, true)],
            vec![of("client", 3, false)],
            vec![],
        ] {
            assert!(!is_renewed(&before, &not_yet), "{not_yet:?}");
        }
    }
}
