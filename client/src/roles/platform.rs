//! The client of an inclusive platform (碳普惠平台): personal accounts, credits for emission reductions,
//! and vouchers.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_proto::calls;
use registry_proto::registry::{
    CreditInclusiveRequest, CreditLine, ListPlatformsRequest, OpenInclusiveAccountsRequest,
    Platform,
};

use crate::error::ClientError;
use crate::formats::credit_sha256;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Maximum number of accounts or credit lines in one request.
pub const INCLUSIVE_LINES_PER_REQUEST: usize = 8_192;
/// Number of account-opening requests in flight at a time.
const OPENINGS_IN_FLIGHT: usize = 4;

/// The platform's id for a person.
pub type OwnerId = [u8; 16];

/// Client for calls made with an inclusive platform's identity.
#[derive(Clone, Debug)]
pub struct PlatformClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(PlatformClient);

impl PlatformClient {
    calls!(platform, write_calls);

    /// Opens any number of personal accounts, 8,192 per request.
    ///
    /// The call can safely be repeated with the same `run` and the same `owners`: no account is
    /// opened twice. Several requests are in flight at a time, so account ids follow the order of
    /// `owners` only within each request. `on_progress` receives the number of accounts opened so
    /// far.
    ///
    /// # Errors
    /// Any [`ClientError`]. The accounts already reported to `on_progress` are open.
    pub async fn open_all(
        &self,
        platform: &str,
        run: &str,
        owners: &[OwnerId],
        mut on_progress: impl FnMut(usize),
    ) -> Result<(), ClientError> {
        let requests = (1_usize..).zip(owners.chunks(INCLUSIVE_LINES_PER_REQUEST));
        let openings = requests.map(|(number, few)| {
            let request = OpenInclusiveAccountsRequest {
                request_id: format!("inclusive:{run}:open:{number}"),
                platform: platform.to_owned(),
                owner_ids: few.iter().map(|owner| owner.to_vec().into()).collect(),
            };
            async move { self.open_inclusive_accounts(request).await.map(|_| few.len()) }
        });
        let mut openings = stream::iter(openings).buffered(OPENINGS_IN_FLIGHT);
        let mut open = 0;
        while let Some(more) = openings.try_next().await? {
            open += more;
            on_progress(open);
        }
        Ok(())
    }

    /// Credits any number of lines in batches of 8,192, numbered from `first_batch`.
    ///
    /// The call can safely be repeated with the same `run`, `first_batch` and `lines`: no line is
    /// credited twice. `on_progress` receives the number of lines credited so far.
    ///
    /// # Errors
    /// Any [`ClientError`]. The lines already reported to `on_progress` are credited.
    pub async fn credit_all(
        &self,
        platform: &str,
        run: &str,
        first_batch: u64,
        lines: &[(OwnerId, i64)],
        mut on_progress: impl FnMut(usize),
    ) -> Result<(), ClientError> {
        let mut credited = 0;
        let batches = (first_batch..).zip(lines.chunks(INCLUSIVE_LINES_PER_REQUEST));
        for (part, (number, few)) in batches.enumerate() {
            let mut request = credit_request(platform, number, few)?;
            // The request id contains the batch's index within the run, not its batch number. A run
            // that is repeated with different batch numbers therefore reuses its request ids, and
            // is rejected instead of being credited twice.
            request.request_id = format!("inclusive:{run}:credit:{part}");
            self.credit_inclusive(request).await?;
            credited += few.len();
            on_progress(credited);
        }
        Ok(())
    }

    /// Returns a platform's record, including its quota.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn platform(&self, name: &str) -> Result<Platform, ClientError> {
        let request = ListPlatformsRequest { platform: name.to_owned(), ..Default::default() };
        let found = self.reads.list_platforms(request).await?.platforms.into_iter().next();
        found.ok_or_else(|| ClientError::Protocol("the response contains no platform".to_owned()))
    }
}

/// Builds the request for a batch of credits, with its line count, total and hash. The request id
/// is left empty.
///
/// # Errors
/// `Setup` if the total of the grams overflows 64 bits.
pub fn credit_request(
    platform: &str,
    batch_number: u64,
    lines: &[(OwnerId, i64)],
) -> Result<CreditInclusiveRequest, ClientError> {
    let total = lines.iter().try_fold(0_i64, |sum, (_, grams)| sum.checked_add(*grams));
    let too_many = || {
        ClientError::Setup(
            "the batch's total in grams is too large for a 64-bit integer".to_owned(),
        )
    };
    let line = |(owner, grams): &(OwnerId, i64)| CreditLine {
        owner_id: owner.to_vec().into(),
        quantity_grams: *grams,
    };
    Ok(CreditInclusiveRequest {
        request_id: String::new(),
        platform: platform.to_owned(),
        batch_number,
        lines: lines.iter().map(line).collect(),
        line_count: u32::try_from(lines.len()).unwrap_or(u32::MAX),
        total_grams: total.ok_or_else(too_many)?,
        lines_sha256: credit_sha256(batch_number, lines).to_vec().into(),
    })
}
