//! The forms for compliance files and the yearly report.

use super::input::{DOCUMENT, OWN_PROVINCE, input, lookup};
use super::{Input, Lookup, Operation, Source, form};

const FILES: Lookup = lookup("year list --province={province}", "compliance_files", "file_id")
    .details(&["step", "year", "document", "state"]);
const FILE: Input = input("file", "Compliance file").chosen(FILES);
const OF_PROVINCE: Input = OWN_PROVINCE.required();
const STEP: Input = input("step", "Step of the year");
const YEAR: Input = input("year", "Compliance year");
const RESULTS: Input = output("results.xlsx");

const fn output(name: &'static str) -> Input {
    input("out", "").from(Source::Output(name))
}

pub(super) const OPERATIONS: &[Operation] = &[
    form("year prepare", "BeginFile", "Download a step's workbook to fill in")
        .inputs(&[OF_PROVINCE, STEP, YEAR, output("prepared.xlsx")]),
    form("year submit", "BeginFile", "Submit a step of the year from a file")
        .inputs(&[
            OF_PROVINCE,
            STEP,
            YEAR,
            input("file", "The step's file"),
            input("reports", "Verification reports")
                .hint("Only for verified emissions. Each file's name must contain the firm's credit code or full name. The reports stay on this computer, so keep them."),
            input("from-registry", "Use the registry's own figures instead of a file")
                .hint("Only for the final allocation, notices, surrender decisions and certificates. It approves every pending surrender application."),
            DOCUMENT,
            input("check", "Only check the rows, and propose nothing"),
            input("accept-differences", "Propose the file despite differences and corrections")
                .hint("Select this only after you have checked the differences."),
            RESULTS,
        ])
        .effect("The rows for {year} are uploaded and checked. Unless you only check them or they need attention, they are then proposed. Nothing is booked before a registry officer approves."),
    form("year show", "GetFile", "Show a compliance file and save its results")
        .inputs(&[OF_PROVINCE, FILE, RESULTS]),
    form("year discard", "DiscardFile", "Discard a compliance file")
        .inputs(&[OF_PROVINCE, FILE.chosen(FILES.only("state", &["UPLOADING", "UPLOADED"]))])
        .effect("File {file} is removed, and can no longer be approved."),
    form("year documents", "GetFile", "Save all notices or certificates of a file")
        .inputs(&[OF_PROVINCE, FILE.chosen(FILES.only("step", &["NOTICES", "CERTIFICATES"])), output("documents.zip")]),
    form("year report", "GetComplianceReport", "Save the compliance report").inputs(&[
        OWN_PROVINCE.hint("The two-digit division code, such as 42 for Hubei. Without it, the report covers all provinces."),
        YEAR,
        input("as-of", "As of the end of").hint("Leave it empty for the current figures."),
        output("report.xlsx"),
    ]),
];
