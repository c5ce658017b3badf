//! The messages of the general checks of fields.

crate::messages! {
    "validation";
    out_of_range(field: Text, value: Integer, limit: Integer) =
        "{field} is {value}, it must be 1 to {limit}";
    blank(field: Text) = "{field} is empty or blank";
    too_long(field: Text, length: Integer, limit: Integer) =
        "{field} has {length} bytes, at most {limit} are allowed";
    hidden_character(field: Text) =
        "{field} contains a control character or an invisible character";
}
