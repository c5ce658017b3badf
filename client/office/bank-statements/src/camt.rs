//! Reads ISO 20022 statements (camt.053) and notifications (camt.054), from version 02 on.
//!
//! The versions differ in only a few paths, so one reader accepts the paths of all of them.

mod charges;

use std::collections::HashMap;

use anyhow::Result;
use registry_client::BEIJING;
use registry_client::amount::format_fen;
use registry_presentation::say;
use time::format_description::well_known::Rfc3339;
use time::macros::format_description;
use time::{Date, OffsetDateTime};

use crate::statement::{
    Balances, CNY, Entry, Statement, check_entry_count, excerpt, mentions_reversal, normalise,
    parse_amount, parse_reference,
};
use crate::xml::{ASK_FOR_NEW_FILE, ASK_FOR_SUPPORTED_FORMAT, Element};

const NAMESPACE_PREFIX: &str = "urn:iso:std:iso:20022:tech:xsd:";
/// The sub-families of ISO 20022's bank transaction codes that undo a payment.
#[rustfmt::skip]
const REVERSAL_CODES: [&str; 14] = [
    // A credit transfer or an ACH payment was cancelled, returned or reversed.
    "RPCR", "RRTN", "XRTN", "ARET", "AREV",
    // A direct debit was cancelled, unpaid or reversed.
    "RCDD", "UPDD", "PRDD",
    // A cheque was reversed, or a cheque, a foreign cheque, a card payment or a draft was unpaid.
    "CQRV", "UPCQ", "XPCQ", "UPCT", "UDFT",
    // The bank corrects a posting error.
    "PSTE",
];

/// Reads every statement of a file.
pub(crate) fn read(root: &Element) -> Result<Vec<Statement>> {
    let mut documents = Vec::new();
    find_documents(root, &mut documents);
    if documents.is_empty() {
        documents.push(root);
    }
    let mut statements = Vec::new();
    for document in documents {
        let kind = document.qualifier.strip_prefix(NAMESPACE_PREFIX);
        let (message, path) = match kind.and_then(message_of) {
            Some("camt.053") => ("BkToCstmrStmt", "Stmt"),
            Some("camt.054") => ("BkToCstmrDbtCdtNtfctn", "Ntfctn"),
            _ => {
                let kind = excerpt(kind.unwrap_or(&document.name));
                let cause = say!("{kind:?} is not a supported kind of statement");
                return Err(document.position().refuse(cause, ASK_FOR_SUPPORTED_FORMAT));
            }
        };
        let message = document.required(message)?;
        let elements = message.all(path);
        if elements.is_empty() {
            return Err(message.missing(path));
        }
        for element in elements {
            statements.push(statement(element, message)?);
        }
    }
    Ok(statements)
}

/// Returns `camt.053` for `camt.053.001.04`. Version 01 is excluded, because it has another
/// structure.
fn message_of(kind: &str) -> Option<&str> {
    let (message, version) = kind.split_once(".001.")?;
    let is_number = version.len() == 2 && version.bytes().all(|byte| byte.is_ascii_digit());
    (is_number && version >= "02").then_some(message)
}

/// Collects the `Document` elements at any depth, because banks may wrap them in an envelope that
/// has its own header.
fn find_documents<'e>(element: &'e Element, found: &mut Vec<&'e Element>) {
    match element.name.as_str() {
        "Document" => found.push(element),
        _ => element.children.iter().for_each(|child| find_documents(child, found)),
    }
}

fn statement(element: &Element, message: &Element) -> Result<Statement> {
    let mut entries = Vec::new();
    for entry in element.all("Ntry") {
        entries.extend(split(entry, message)?);
        check_entry_count(entries.len(), &entry.position())?;
    }
    let last_page = element.optional("StmtPgntn/LastPgInd")?;
    let last_page = last_page.or(message.optional("GrpHdr/MsgPgntn/LastPgInd")?);
    let is_partial = last_page.map(boolean).transpose()? == Some(false);
    let balances = (element.name == "Stmt").then(|| balances(element, &entries, is_partial));
    if let Some(stated) = element.optional("Acct/Ccy")? {
        check_account_currency(stated.text(), stated)?;
    }
    let account = element.first_of(&["Acct/Id/IBAN", "Acct/Id/Othr/Id"])?;
    Ok(Statement {
        position: element.position(),
        bank_account: account.map(|account| normalise(account.text())),
        masked_account: None,
        issuer: issuer(element)?,
        sequence: element.optional("ElctrncSeqNb")?.map(number).transpose()?,
        balances: balances.transpose()?,
        entries,
    })
}

fn check_account_currency(currency: &str, element: &Element) -> Result<()> {
    if currency == CNY {
        return Ok(());
    }
    Err(element.position().refuse(
        say!("the bank account is kept in {currency}, not in CNY"),
        "import only statements of the registry's settlement account at one bank",
    ))
}

/// Returns the issuing bank's code, which is the first three digits of its 12-digit CNAPS code
/// (联行号).
fn issuer(statement: &Element) -> Result<Option<u32>> {
    let member = statement.optional("Acct/Svcr/FinInstnId/ClrSysMmbId/MmbId")?.map(Element::text);
    let is_cnaps = |code: &&str| code.len() == 12 && code.bytes().all(|b| b.is_ascii_digit());
    Ok(member.filter(is_cnaps).and_then(|code| code[..3].parse().ok()))
}

/// Reads the opening and closing balances, and checks that the entries account for their
/// difference.
fn balances(statement: &Element, entries: &[Entry], is_partial: bool) -> Result<Balances> {
    let missing = || {
        let cause = "the statement needs an opening balance (OPBD or PRCD) and a closing balance \
                     (CLBD)";
        statement.position().refuse(cause, ASK_FOR_NEW_FILE)
    };
    let closing = balance(statement, "CLBD")?.ok_or_else(missing)?;
    let (opening, first_day) = match balance(statement, "OPBD")? {
        Some(opening) => (opening, Some(opening.date)),
        None => {
            let previous = balance(statement, "PRCD")?.ok_or_else(missing)?;
            (previous, previous.date.next_day())
        }
    };
    let expected = opening.fen + entries.iter().map(Entry::movement_fen).sum::<i64>();
    if expected != closing.fen {
        let [expected, stated] = [expected, closing.fen].map(format_fen);
        let cause = say!(
            "the opening balance and the booked entries add up to {expected} yuan, but the \
             closing balance is {stated} yuan"
        );
        return Err(closing.element.position().refuse(cause, ASK_FOR_NEW_FILE));
    }
    let subtype = closing.element.optional("Tp/SubTp/Cd")?.map(Element::text);
    Ok(Balances {
        from: first_day.unwrap_or(closing.date).min(closing.date),
        to: closing.date,
        opening_fen: opening.fen,
        closing_fen: closing.fen,
        is_partial: is_partial || subtype == Some("INTM"),
    })
}

#[derive(Clone, Copy)]
struct Balance<'e> {
    element: &'e Element,
    date: Date,
    fen: i64,
}

fn balance<'e>(statement: &'e Element, code: &str) -> Result<Option<Balance<'e>>> {
    let mut found = None;
    for element in statement.all("Bal") {
        if element.optional("Tp/CdOrPrtry/Cd")?.map(Element::text) != Some(code) {
            continue;
        }
        if found.is_some() {
            let cause = say!("the statement has more than one balance of the type {code}");
            return Err(element.position().refuse(cause, ASK_FOR_NEW_FILE));
        }
        let amount = element.required("Amt")?;
        check_account_currency(currency(amount)?, amount)?;
        let fen = sign(element.required("CdtDbtInd")?)? * unsigned_fen(amount)?;
        let date = element.first_of(&["Dt/Dt", "Dt/DtTm"])?.ok_or_else(|| element.missing("Dt"))?;
        found = Some(Balance { element, date: day(date)?, fen });
    }
    Ok(found)
}

/// Converts one `Ntry` element to entries. A booked batch yields one entry for each of its
/// transactions. Any other element yields a single entry.
fn split(element: &Element, message: &Element) -> Result<Vec<Entry>> {
    let mut whole = entry(element, message)?;
    let transactions = element.all("NtryDtls/TxDtls");
    let mut announced = 0_u64;
    for count in element.all("NtryDtls/Btch/NbOfTxs") {
        announced = announced.saturating_add(number(count)?);
    }
    let listed = transactions.len();
    whole.is_unsplit_batch = listed <= 1 && !is_one_payment(&whole, element, announced)?;
    if let [only] = transactions[..] {
        describe(&mut whole, only)?;
        let own = reference(only, "Refs/AcctSvcrRef")?;
        match &whole.reference {
            None => whole.reference = own,
            // The transaction is only a part of this credit, so its reference names other money.
            Some(_) if whole.is_unsplit_batch && whole.fen > 0 => {}
            entry => whole.related_reference = own.filter(|own| Some(own) != entry.as_ref()),
        }
    }
    if listed <= 1 || !whole.is_final {
        whole.texts.extend(texts(element, "AddtlNtryInf"));
        return Ok(vec![whole]);
    }
    check_entry_count(listed, &whole.position)?;
    if announced > 0 && announced != listed as u64 {
        let cause = say!("the batch announces {announced} transactions but lists {listed}");
        return Err(whole.position.refuse(cause, ASK_FOR_NEW_FILE));
    }
    // The batch's own text is not copied to its transactions, because it may name an account that
    // is right for only some of them.
    whole.is_reversal |= texts(element, "AddtlNtryInf").any(|text| mentions_reversal(&text));
    let parts = transactions.into_iter().map(|transaction| part(&whole, element, transaction));
    let mut parts = parts.collect::<Result<Vec<_>>>()?;
    let sum: i64 = parts.iter().map(|part| part.fen).sum();
    if sum != whole.fen && !charges::apply(&whole, element, &mut parts)? {
        let [sum, total] = [sum, whole.fen].map(format_fen);
        let cause = say!("the transactions add up to {sum}, but the batch's total is {total}");
        return Err(whole.position.refuse(cause, ASK_FOR_NEW_FILE));
    }
    drop_shared_references(&mut parts);
    Ok(parts)
}

/// Returns whether an entry that lists at most one transaction is a single payment. Every count and
/// amount in the details is optional, so any sign of further payments makes the entry a batch.
fn is_one_payment(whole: &Entry, element: &Element, announced: u64) -> Result<bool> {
    if announced > 1 || element.all("NtryDtls").len() > 1 {
        return Ok(false);
    }
    let transaction = element.optional("NtryDtls/TxDtls")?;
    if let Some(direction) = element.optional("NtryDtls/TxDtls/CdtDbtInd")?
        && sign(direction)? * whole.fen < 0
    {
        return Ok(false);
    }
    for path in [
        "NtryDtls/TxDtls/Amt",
        "NtryDtls/TxDtls/AmtDtls/TxAmt/Amt",
        "NtryDtls/TxDtls/AmtDtls/CntrValAmt/Amt",
        "NtryDtls/TxDtls/AmtDtls/InstdAmt/Amt",
        "NtryDtls/Btch/TtlAmt",
    ] {
        let Some(amount) = element.optional(path)? else { continue };
        // A batch's total says nothing about the number of its payments.
        if currency(amount)? != whole.currency || (path.ends_with("TtlAmt") && announced == 0) {
            continue;
        }
        let difference = whole.fen - whole.fen.signum() * unsigned_fen(amount)?;
        // Other banks may have deducted charges from the amount that the payer instructed.
        let is_reduced = difference < 0 && path.contains("InstdAmt");
        return Ok(difference == 0
            || is_reduced
            || (difference < 0 && charges::explain(difference, whole, element, transaction)?));
    }
    let has_details_elsewhere = element.optional("AddtlInfInd")?.is_some();
    let is_batch = has_details_elsewhere || element.optional("NtryDtls/Btch")?.is_some();
    Ok(announced == 1 || !is_batch)
}

fn has_reversal_code(parent: &Element) -> bool {
    texts(parent, "BkTxCd/Domn/Fmly/SubFmlyCd").any(|code| REVERSAL_CODES.contains(&&*code))
}

fn entry(element: &Element, message: &Element) -> Result<Entry> {
    let amount = element.required("Amt")?;
    let status = element.first_of(&["Sts/Cd", "Sts/Prtry", "Sts"])?;
    let is_final = status.ok_or_else(|| element.missing("Sts"))?.text() == "BOOK";
    let date = element.first_of(&["BookgDt/Dt", "BookgDt/DtTm", "ValDt/Dt", "ValDt/DtTm"])?;
    let date = match date {
        Some(date) => day(date)?,
        // A pending entry has no booking date yet.
        None if !is_final => day(message.required("GrpHdr/CreDtTm")?)?,
        None => return Err(element.missing("BookgDt")),
    };
    let is_reversed = element.optional("RvslInd")?.map(boolean).transpose()? == Some(true);
    Ok(Entry {
        position: element.position(),
        date,
        fen: sign(element.required("CdtDbtInd")?)? * unsigned_fen(amount)?,
        currency: currency(amount)?.to_owned(),
        is_final,
        is_reversal: is_reversed || has_reversal_code(element),
        is_unsplit_batch: false,
        batch_fen: None,
        reference: reference(element, "AcctSvcrRef")?,
        related_reference: None,
        counterparty: String::new(),
        account: String::new(),
        texts: Vec::new(),
    })
}

/// Reads one transaction of the batch `whole`.
fn part(whole: &Entry, batch: &Element, transaction: &Element) -> Result<Entry> {
    let amount = transaction.first_of(&["Amt", "AmtDtls/TxAmt/Amt"])?;
    let amount = amount.ok_or_else(|| transaction.missing("Amt"))?;
    let (own, expected) = (currency(amount)?, &whole.currency);
    if own != expected {
        let cause = say!("the transaction is in {own}, but its batch is in {expected}");
        return Err(amount.position().refuse(cause, ASK_FOR_NEW_FILE));
    }
    let direction = transaction.optional("CdtDbtInd")?;
    let direction = direction.map_or_else(|| batch.required("CdtDbtInd"), Ok)?;
    let mut part = Entry {
        position: transaction.position(),
        fen: sign(direction)? * unsigned_fen(amount)?,
        reference: reference(transaction, "Refs/AcctSvcrRef")?,
        related_reference: whole.reference.clone(),
        batch_fen: Some(whole.fen),
        ..whole.clone()
    };
    describe(&mut part, transaction)?;
    Ok(part)
}

/// Removes a transaction's bank reference if the batch or another transaction has the same
/// reference, because it then identifies no single payment.
fn drop_shared_references(parts: &mut [Entry]) {
    let mut uses: HashMap<String, usize> = HashMap::new();
    for reference in parts.iter().filter_map(|part| part.reference.clone()) {
        *uses.entry(reference).or_default() += 1;
    }
    for part in parts {
        let batch = part.related_reference.as_ref();
        part.reference.take_if(|own| uses[own] > 1 || Some(&*own) == batch);
    }
}

/// Adds a transaction's counterparty and remittance information to its entry.
fn describe(entry: &mut Entry, transaction: &Element) -> Result<()> {
    let party = match entry.fen < 0 {
        true => ["RltdPties/Cdtr/Nm", "RltdPties/Cdtr/Pty/Nm"],
        false => ["RltdPties/Dbtr/Nm", "RltdPties/Dbtr/Pty/Nm"],
    };
    entry.counterparty = transaction.first_of(&party)?.map_or("", Element::text).to_owned();
    entry.is_reversal |=
        transaction.optional("RtrInf")?.is_some() || has_reversal_code(transaction);
    // Join the lines with a space. If a bank broke a line inside an account number, the number then
    // reads as ambiguous, and its first digits are not mistaken for a whole account number.
    let lines = texts(transaction, "RmtInf/Ustrd").collect::<Vec<_>>().join(" ");
    entry.texts.extend((!lines.is_empty()).then_some(lines));
    for path in ["RmtInf/Strd/CdtrRefInf/Ref", "RmtInf/Strd/AddtlRmtInf", "AddtlTxInf"] {
        entry.texts.extend(texts(transaction, path));
    }
    Ok(())
}

fn texts(parent: &Element, path: &str) -> impl Iterator<Item = String> {
    let texts = parent.all(path).into_iter().map(Element::text);
    texts.filter(|text| !text.is_empty()).map(str::to_owned)
}

fn reference(parent: &Element, path: &str) -> Result<Option<String>> {
    match parent.optional(path)? {
        Some(element) => parse_reference(element.text(), || element.position()),
        None => Ok(None),
    }
}

fn unsigned_fen(amount: &Element) -> Result<i64> {
    let fen = parse_amount(amount.text(), || amount.position())?;
    if fen < 0 { Err(amount.invalid()) } else { Ok(fen) }
}

fn currency(amount: &Element) -> Result<&str> {
    match amount.qualifier.trim() {
        "" => Err(amount.position().refuse("the amount has no currency (Ccy)", ASK_FOR_NEW_FILE)),
        currency => Ok(currency),
    }
}

fn sign(indicator: &Element) -> Result<i64> {
    match indicator.text() {
        "CRDT" => Ok(1),
        "DBIT" => Ok(-1),
        _ => Err(indicator.invalid()),
    }
}

fn boolean(element: &Element) -> Result<bool> {
    match element.text() {
        "true" | "1" => Ok(true),
        "false" | "0" => Ok(false),
        _ => Err(element.invalid()),
    }
}

fn number(element: &Element) -> Result<u64> {
    element.text().parse().map_err(|_| element.invalid())
}

/// Returns the day in Beijing. A time without a zone is Beijing time.
fn day(element: &Element) -> Result<Date> {
    let text = element.text();
    let day = match OffsetDateTime::parse(text, &Rfc3339) {
        Ok(moment) => moment.checked_to_offset(BEIJING).map(OffsetDateTime::date),
        Err(_) => text
            .split_at_checked(10)
            .filter(|(_, rest)| rest.is_empty() || rest.starts_with(['T', 'Z', '+', '-']))
            .and_then(|(day, _)| {
                Date::parse(day, format_description!("[year]-[month]-[day]")).ok()
            }),
    };
    day.ok_or_else(|| element.invalid())
}
