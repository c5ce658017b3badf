//! The files of applications. The hash that an officer approves belongs to exactly the content that
//! was read.

use registry_pki::{new_tls_key, request_without_names};
use registry_support::application::{
    Application, ApplicationFile, Document, FORMAT, Limits, NewAccount, Person,
};
use sha2::{Digest as _, Sha256};

pub(super) fn run(bytes: &[u8]) {
    let Ok(file) = ApplicationFile::parse(bytes) else { return };
    let written = file.application.to_bytes().expect("an accepted application can be written");
    assert_eq!(Sha256::digest(&written)[..], file.sha256);
    // Only a text with the replacement character is refused when it is not escaped.
    if let Ok(again) = ApplicationFile::parse(&written) {
        assert_eq!(again.application, file.application);
    }
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    let key = new_tls_key().expect("a key");
    let tls_request = request_without_names(&key).expect("a signing request");
    let (uscc, name) = ("91330100799655058B".to_owned(), "示例电力".to_owned());
    let empty = Application { application_format: FORMAT, ..Application::default() };
    let account = Application {
        new_account: Some(NewAccount { uscc, name, province: Some(42) }),
        person: Some(Person { name: "clerk".to_owned(), tls_request, ..Person::default() }),
        documents: vec![Document::new("licence.pdf".to_owned(), b"%PDF-1.4")],
        ..empty.clone()
    };
    let limits = Some(Limits { daily_tco2e: 500, daily_yuan: "1000.00".to_owned() });
    let limits = Application { participant: "firm/17".to_owned(), limits, ..empty };
    [account, limits].iter().map(|it| it.to_bytes().expect("a valid application")).collect()
}
