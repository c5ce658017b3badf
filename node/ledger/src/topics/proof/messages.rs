//! The messages of certificates and signatures.

crate::messages! {
    "proof";
    unknown_account(account: Integer) = "no account {account}";
    unknown_pledge(pledge: Integer) = "no pledge {pledge}";
    unknown_cancellation(account: Integer, cancellation: Integer) =
        "account {account} has no cancellation {cancellation}";
    unknown_surrender(account: Integer, surrender: Integer) =
        "account {account} has no surrender {surrender}";
    surrender_not_approved(surrender: Integer) =
        "surrender {surrender} is not approved, so it has no certificate";
    surrender_emptied(surrender: Integer) =
        "surrender {surrender} was reversed or returned in full, so it has no certificate";
    log_ended() =
        "the log was ended by a restore, or by a recovery that may have lost events; two officers \
         must set a policy with a new origin";
    no_policy() = "log checkpoints are not signed yet; two officers must first set a policy";
    origin_ended(origin: Text) =
        "the log {origin} has ended, and others may hold log checkpoints that are inconsistent \
         with this ledger; give the log a new origin";
    key_used(holder: Text) = "this key is or was registered for {holder}; generate a new key";
    unknown_key() = "no such key is in force; check the list of keys";
    declaration_unsigned() =
        "every declaration must be signed; send it again with a signature of a registered key";
    signature_required(actor: Text, from: Day) =
        "since {from}, {actor} must sign this kind of request; send it again, signed with a \
         registered key";
    key_must_be_used(actor: Text) =
        "{actor} has a registered signing key, and must sign this request with it; if the key is \
         lost, have the registry revoke it";
    key_not_in_force(actor: Text) =
        "the request is signed with a key that is not in force for {actor}; two officers must \
         register the key first";
    signature_wrong() = "the signature does not match this request and this cluster";
    activated_meanwhile(pledge: Integer) =
        "pledge {pledge} took effect while its certificate was being prepared; request a new \
         certificate";
}
