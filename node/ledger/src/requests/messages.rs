//! The messages of request ids.

crate::messages! {
    "requests";
    first_applied(log_index: Integer) =
        "was applied at log index {log_index}; check that entry to see whether the operation is \
         already done";
    first_refused(log_index: Integer, reason: Text) =
        "was refused at log index {log_index} ({reason})";
    first_unreadable() = "cannot be read";
    id_reused(request_id: Text, outcome: Phrase) =
        "request id {request_id} was already used for a different request, which {outcome}";
    id_empty() = "request_id is empty";
    id_too_long(length: Integer, limit: Integer) =
        "request_id has {length} bytes, at most {limit} are allowed";
    id_has_bad_character() = "request_id may have letters, digits and . _ : -";
}
