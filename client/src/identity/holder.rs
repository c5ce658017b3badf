//! Reads the holder's identity from a TLS certificate, without contacting a node.

use registry_core::holder;
pub use registry_core::holder::Holder;
use registry_core::ids::hex;
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::error::ClientError;
use crate::identity::Identity;

impl Identity {
    /// Returns a hash of each CA certificate with which this identity verifies nodes. Two registries
    /// have different hashes even if their CAs have the same name.
    #[must_use]
    pub fn authority_fingerprints(&self) -> Vec<String> {
        let blocks =
            self.ca_pem.split("-----BEGIN").skip(1).filter_map(|block| block.split("-----").nth(1));
        blocks
            .map(|base64| hex(&Sha256::digest(String::from_iter(base64.split_whitespace()))))
            .collect()
    }

    /// Returns the holder that the TLS certificate names.
    ///
    /// # Errors
    /// `Setup` unless the certificate has exactly one URI with a role and a name, as nodes require.
    pub fn holder(&self) -> Result<Holder, ClientError> {
        holder::from_pem(self.cert_pem.as_bytes()).map_err(|problem| {
            ClientError::Setup(text!("certificate of {}: {problem}", self.files))
        })
    }
}

#[cfg(test)]
mod tests {
    use registry_pki as pki;
    use registry_pki::{Layout, Role};

    use super::*;

    #[test]
    fn a_certificate_says_whose_it_is() {
        let dir = tempfile::tempdir().expect("a folder");
        let users = vec![(Role::Firm, "17".to_owned())];
        pki::init(dir.path(), &Layout { nodes: Vec::new(), users }).expect("a fresh folder");
        let identity = Identity::from_pki(dir.path(), "firm-17").expect("made by init");
        let holder = identity.holder().expect("one URI");
        assert_eq!((holder.role.as_str(), holder.name.as_str()), ("firm", "17"));
        assert!(holder.issuer.contains("client CA"), "{}", holder.issuer);
        assert!(holder.expires_at_ms > 0);
        // The CA's own certificate has no holder.
        let ca = dir.path().join("client-ca.pem");
        let authority = Identity::from_files(&ca, &ca, &dir.path().join("client-ca.key"));
        assert!(authority.expect("PEM files").holder().is_err());
    }
}
