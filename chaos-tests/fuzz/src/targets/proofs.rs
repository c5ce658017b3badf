//! Certificates, checkpoints and policies. What is read has no other text, and no certificate
//! verifies but the one that was signed.

use std::sync::LazyLock;

use registry_client::proof::{Certificate, Policy, SignedCheckpoint};

const POLICY: &str = include_str!("../../../../proto/proof/tests/example/policy.txt");
const CERTIFICATE: &str =
    include_str!("../../../../proto/proof/tests/example/pledge-17.tlog-proof");

static SIGNED: LazyLock<(Policy, Certificate)> = LazyLock::new(|| {
    (POLICY.parse().expect("the example's policy"), CERTIFICATE.parse().expect("its certificate"))
});

pub(super) fn run(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    let (policy, signed) = &*SIGNED;
    if let Ok(read) = text.parse::<Certificate>() {
        assert_eq!(read.to_string(), text);
        if read.verify(policy).is_ok() {
            assert_eq!((&read.event, read.index), (&signed.event, signed.index));
            assert_eq!(read.signed.checkpoint, signed.signed.checkpoint);
        }
    }
    if let Ok(read) = text.parse::<SignedCheckpoint>() {
        assert_eq!(read.to_string(), text);
        assert!(policy.check(&read).is_err() || read.checkpoint == signed.signed.checkpoint);
    }
    if let Ok(read) = text.parse::<Policy>() {
        assert!(read.is_met_by(&[].into()).is_err(), "a policy that needs nobody");
        let all = read.witnesses().iter().map(|witness| witness.name.as_str()).collect();
        assert!(read.is_met_by(&all).is_ok(), "a policy that nobody can meet");
        drop(signed.verify(&read));
    }
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    [POLICY, CERTIFICATE, &SIGNED.1.signed.to_string()].map(|text| text.as_bytes().to_vec()).into()
}
