//! Opens accounts with the numbers that they have in the file. The registry numbers the accounts of
//! one request in order.

use registry_client::TwoOfficers;
use registry_client::proto::{AccountKind, BookLoading, Consistency, OpeningBooks};
use registry_client::workflow::{During as _, WorkflowError};
use registry_wording::text;

use super::{AccountNumbers, LoadOptions, open_account};
use crate::sample::Firm;

/// Number of accounts per request. Even with the longest names, they fit into one message.
const ACCOUNTS_PER_REQUEST: usize = 2_000;

/// Opens the firms' accounts, without allowances or money.
///
/// It first checks that every account will get the same number as in the file. That check assumes
/// that no other caller opens accounts concurrently.
pub(super) async fn open_accounts(
    officers: &TwoOfficers,
    firms: &[Firm],
    options: &LoadOptions,
) -> Result<AccountNumbers, WorkflowError> {
    check_numbers(officers, firms).await?;
    let mut numbers = AccountNumbers::default();
    for part in firms.chunks(ACCOUNTS_PER_REQUEST) {
        let first = part.first().map_or(0, |firm| firm.account_id);
        let request_id = format!("load:{}:accts:{first}", options.run);
        let books = part.iter().map(|firm| OpeningBooks {
            uscc: firm.uscc.clone(),
            name: firm.name.clone(),
            kind: AccountKind::Emitter.into(),
            ..Default::default()
        });
        let document = text!("sample accounts {}", options.run);
        let books = BookLoading { document, accounts: books.collect() };
        match officers.load_books(&request_id, books).await {
            Ok(opened) => {
                for (firm, assigned) in part.iter().zip(opened.first_account_id..) {
                    numbers.assign(firm, assigned, true)?;
                }
            }
            // An earlier, interrupted load opened these accounts one by one. Repeat its requests to
            // get their account numbers.
            Err(error) if error.is_rejected_with("ACCOUNT_EXISTS") => {
                for firm in part {
                    numbers.assign(firm, open_account(officers, firm, options).await?, true)?;
                }
            }
            Err(error) => {
                return Err(error)
                    .during(|| text!("open {} accounts starting at number {first}", part.len()));
            }
        }
    }
    Ok(numbers)
}

/// Checks that each firm's account number equals its number in the file, or will equal it when the
/// remaining accounts are opened in order.
async fn check_numbers(officers: &TwoOfficers, firms: &[Firm]) -> Result<(), WorkflowError> {
    let reads = officers.maker().reads();
    let accounts = reads.all_accounts(Consistency::Linearizable).await;
    let accounts = accounts.during(|| "list the accounts".to_owned())?;
    let mut next = accounts.last().map_or(1, |last| last.account_id + 1);
    let known = accounts.into_iter().map(|account| (account.uscc, account.account_id));
    let known: std::collections::HashMap<String, u64> = known.collect();
    for firm in firms {
        let assigned = known.get(&firm.uscc).copied().unwrap_or_else(|| {
            next += 1;
            next - 1
        });
        AccountNumbers::default().assign(firm, assigned, true)?;
    }
    Ok(())
}
