//! The messages of the topic `roster`.

crate::messages! {
    "roster";
    invalid_identity(identity: Quoted) =
        "{identity} is not the identity of a firm's, a bank's or a province's person: give a name \
         such as firm/17-li, with only ASCII letters, digits and hyphens after the number";
    invalid_participant(participant: Quoted) =
        "{participant} is not a participant: give a name such as firm/17, bank/102 or province/42";
    full(limit: Integer) =
        "this participant already has {limit} persons, which is the limit: ask the registry";
    suspended(identity: Text) =
        "{identity} is suspended: apply under a new name, or ask the registry's officers to \
         reinstate this person";
    not_suspended(identity: Text) = "{identity} is not suspended";
    not_a_colleague(actor: Text, identity: Text) =
        "{actor} may suspend only a named colleague: ask an officer of the registry to suspend \
         {identity}";
    not_a_firm() = "only a firm has daily limits";
    province_of_emitter() = "an emitter must have a province, and no other applicant may have one";
    asks_for_nothing() = "the application names neither a person nor daily limits";
    accepted_before() = "this application was already accepted";
    signing_key_used() =
        "the application's signing key is revoked or belongs to another person: return the \
         application, so that the applicant creates a new one";
}
