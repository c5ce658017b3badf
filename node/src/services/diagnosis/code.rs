//! The codes of the findings about a host. They must stay stable, because scripts refer to them.

use registry_ledger::Message;
use registry_proto::registry::HostFinding;

use crate::services::rpc::status::message_parts;

/// Declares each code with its name, its severity and its remedy.
macro_rules! codes {
    ($($code:ident $name:literal $severity:literal $remedy:literal;)*) => {
        /// The kind of a finding. `docs/operation/doctor.md` describes each code.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Code {
            $($code,)*
        }

        impl Code {
            #[cfg(test)]
            const ALL: &[Self] = &[$(Self::$code,)*];

            /// Creates a finding with this code.
            pub(super) fn because(self, cause: Message) -> HostFinding {
                let (code, severity, remedy) = match self {
                    $(Self::$code => ($name, $severity, $remedy),)*
                };
                let (code, severity, remedy) = (code.into(), severity.into(), remedy.into());
                let cause_parts = message_parts(&cause);
                HostFinding { code, severity, cause: cause.to_string(), cause_parts, remedy }
            }
        }
    };
}

codes! {
    DataFolderUnusable "DATA_FOLDER_UNUSABLE" "error"
        "create the folder that node.data_dir names, and give it and its files to the node's user";
    DataFolderDamaged "DATA_FOLDER_DAMAGED" "error"
        "do not start the node with this folder: follow `registryctl runbook node-replaced`";
    DataRepaired "DATA_REPAIRED" "warning"
        "examine the disk, then delete that folder: see `registryctl runbook data-damaged`";
    FailoverCopyKept "FAILOVER_COPY_KEPT" "warning"
        "delete the copy once the failover and a new backup are verified: see `registryctl runbook \
         city-lost`";
    FilesNotChecked "FILES_NOT_CHECKED" "not_checked"
        "run `registryctl doctor` again later: see `registryctl runbook data-damaged`";
    RestoreUnfinished "RESTORE_UNFINISHED" "error"
        "follow `registryctl runbook restore-from-backup` again";
    DataFolderInMemory "DATA_FOLDER_IN_MEMORY" "error" "put node.data_dir on a local disk";
    DataFolderOnNetwork "DATA_FOLDER_ON_NETWORK" "warning" "put node.data_dir on a local disk";
    DiskLow "DISK_LOW" "error" "free some space or enlarge the disk: see `registryctl runbook disk`";
    FsyncSlow "FSYNC_SLOW" "warning" "give the node an SSD that no other program uses";
    FsyncNotChecked "FSYNC_NOT_CHECKED" "not_checked"
        "start the node, and read its fsync time in `registryctl doctor`";
    OpenFilesLow "OPEN_FILES_LOW" "warning"
        "raise the hard limit to 65536, with LimitNOFILE under systemd";
    PortUnavailable "PORT_UNAVAILABLE" "error"
        "stop the program that uses the port, or configure an address that this host has";
    ListensOnLoopback "LISTENS_ON_LOOPBACK" "warning"
        "listen on an address that other hosts can reach, unless a local proxy forwards the port";
    CertificateUnusable "CERTIFICATE_UNUSABLE" "error"
        "install this node's own certificates and keys, and let the node's user read them";
    CertificateChain "CERTIFICATE_CHAIN" "error"
        "install a certificate from the port's own CA, followed by any intermediate CAs";
    CertificateName "CERTIFICATE_NAME" "error" "have the CA issue a certificate with that DNS name";
    CertificateDates "CERTIFICATE_DATES" "error"
        "check the host's clock, then renew the certificate: see `registryctl runbook certificates`";
    CertificateRevoked "CERTIFICATE_REVOKED" "error"
        "install a new key and certificate: see `registryctl runbook certificates`";
    CertificateEnds "CERTIFICATE_ENDS" "warning" "follow `registryctl runbook certificates`";
    CertificateNotTaken "CERTIFICATE_NOT_TAKEN" "error" "follow `registryctl runbook certificates`";
    RevocationListAtRisk "REVOCATION_LIST_AT_RISK" "error"
        "follow `registryctl runbook certificates`";
    SameAuthority "SAME_CA" "error"
        "give each port its own CA, and leave a shared root CA out of both files";
    KeyExposed "KEY_EXPOSED" "warning"
        "set the file's mode to 640 or 600, and replace the key if another user may have read it";
    SigningKeyUnusable "SIGNING_KEY_UNUSABLE" "error"
        "install the key, and let the node's user read it: see `registryctl runbook checkpoints`";
    RunAsRoot "RUN_AS_ROOT" "not_checked" "run the check again as the node's user";
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::services::diagnosis::messages;

    #[test]
    fn the_manual_lists_every_code_with_its_severity() {
        let page = registry_docs::repository().join("docs/operation/doctor.md");
        let page = std::fs::read_to_string(page).expect("the manual");
        for code in Code::ALL {
            let HostFinding { code, severity, .. } = code.because(messages::run_as_root());
            assert!(page.contains(&format!("| `{code}` | {severity} |")), "{code}");
        }
    }
}
