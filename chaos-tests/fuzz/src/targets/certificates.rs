//! Certificates of callers. Whom a node lets in, the client's own reader names alike.
//!
//! The parser itself is a library and not instrumented: the search sees only what is
//! made of its findings.

use registry_node::fuzz;
use registry_pki as pki;
use registry_pki::{Layout, Role};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use crate::scratch;

pub(super) fn run(bytes: &[u8]) {
    let holder = registry_client::holder_in_der(bytes);
    if let Some((role, name)) = fuzz::principal(bytes) {
        let holder = holder.expect("a certificate that a node accepts");
        assert_eq!((holder.role.as_str(), holder.name), (role, name));
    }
}

/// One for each role, from an authority made for the purpose: never the same bytes.
pub(super) fn seeds() -> Vec<Vec<u8>> {
    let folder = scratch::folder();
    let users = Role::ALL.map(|role| (role, "42".to_owned())).to_vec();
    let nodes = vec![(11, "sh-1".to_owned())];
    pki::init(folder.path(), &Layout { nodes, users }).expect("a fresh folder");
    let users = std::fs::read_dir(folder.path().join("users")).expect("made by init");
    let paths = users.map(|item| item.expect("an item").path());
    let certificates = paths.filter(|path| path.extension().is_some_and(|of| of == "pem"));
    let der = certificates.map(|path| CertificateDer::from_pem_file(path).expect("PEM").to_vec());
    der.collect()
}
