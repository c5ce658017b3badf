use super::*;

const FIRST: &str = "T1 300.00 SUSPENSE NO_ACCOUNT";
const SECOND: &str = "T2 400.00 SUSPENSE NO_ACCOUNT";

/// A notification of a batch of 300 and 400 yuan, with charges of the batch and of its first part.
fn batch(total: &str, of_batch: &str, of_first: &str) -> String {
    let part = |reference: &str, yuan: u32, charges: &str| {
        format!(
            "<TxDtls><Refs><AcctSvcrRef>{reference}</AcctSvcrRef></Refs>\
             <Amt Ccy='CNY'>{yuan}</Amt>{charges}</TxDtls>"
        )
    };
    format!(
        "<Document xmlns='urn:iso:std:iso:20022:tech:xsd:camt.054.001.06'><BkToCstmrDbtCdtNtfctn>\
         <Ntfctn>\n<Ntry><Amt Ccy='CNY'>{total}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts>\
         <BookgDt><Dt>2024-03-05</Dt></BookgDt><AcctSvcrRef>B</AcctSvcrRef>{of_batch}\
         <NtryDtls>{}{}</NtryDtls></Ntry></Ntfctn></BkToCstmrDbtCdtNtfctn></Document>",
        part("T1", 300, of_first),
        part("T2", 400, ""),
    )
}

fn charge(more: &str) -> String {
    format!("<Chrgs><Rcrd><Amt Ccy='CNY'>5</Amt>{more}</Rcrd></Chrgs>")
}

#[test]
fn every_version_from_02_on_is_read() {
    for sample in [STATEMENT_08, NOTIFICATION_08] {
        let in_version = |version: u32| edited(sample, ".001.08", &format!(".001.{version:02}"));
        for version in 2..=14 {
            assert_eq!(planned(&[read(in_version(version))]), planned(&[read(sample)]));
        }
        assert!(try_read(in_version(1)).is_err());
    }
}

#[test]
fn a_batchs_charges_are_a_separate_debit() {
    let of_version_02 =
        "<Chrgs><Amt Ccy='CNY'>2</Amt></Chrgs><Chrgs><Amt Ccy='CNY'>3</Amt></Chrgs>";
    let total = "<Chrgs><TtlChrgsAndTaxAmt Ccy='CNY'>5</TtlChrgsAndTaxAmt></Chrgs>";
    for charges in [&charge("<ChrgInclInd>true</ChrgInclInd>"), of_version_02, total] {
        let expected = [FIRST, SECOND, "B-CHRG -5.00 DEBIT"];
        assert_eq!(planned(&[read(batch("695", charges, ""))]), expected);
    }
    let refunded = batch("705", &charge("<CdtDbtInd>CRDT</CdtDbtInd>"), "");
    assert_eq!(planned(&[read(refunded)]), [FIRST, SECOND, "- 5.00 REVIEW NO_REFERENCE"]);
}

#[test]
fn a_credit_is_reduced_by_its_own_charges_once() {
    let (charge, net) = (charge(""), "T1 295.00 SUSPENSE NO_ACCOUNT");
    assert_eq!(planned(&[read(batch("695", "", &charge))]), [net, SECOND]);
    assert_eq!(planned(&[read(batch("695", &charge, &charge))]), [net, SECOND]);
    let both = [net, SECOND, "B-CHRG -5.00 DEBIT"];
    assert_eq!(planned(&[read(batch("690", &charge, &charge))]), both);
    assert_eq!(planned(&[read(batch("700", &charge, &charge))]), [FIRST, SECOND]);
}

#[test]
fn charges_must_explain_the_whole_difference() {
    let billed_later = charge("<ChrgInclInd>false</ChrgInclInd>");
    for content in [batch("694", &charge(""), ""), batch("695", &billed_later, "")] {
        assert_refused(content, "line 2, column 1 of f", "add up to 700.00");
    }
}
