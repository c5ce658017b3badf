//! Installations, monthly declarations, factors and forecasts.

use registry_proto::registry::{
    Declaration, DeclarationsReply, DeclareEmissionsRequest, Emitter, Forecast,
    ListDeclarationsReply, ListDeclarationsRequest, ListEmittersReply, ListFactorsReply,
    ListFactorsRequest, ListFirmsRequest, ListForecastsReply, PreviewDeclarationsRequest, Stamp,
};

use crate::error::ClientError;
use crate::roles::firm::FirmClient;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{read_calls, write_calls};

impl FirmClient {
    write_calls! { emissions_service:
        /// Records the firm's monthly declarations atomically. The registry refuses the request
        /// unless the identity has a registered signing key.
        declare_emissions(DeclareEmissionsRequest) -> DeclarationsReply, signed as DeclareEmissions;
    }
}

impl ReadClient {
    read_calls! { emissions_service:
        /// Returns the declarations that a request would record, with their flags.
        preview_declarations(PreviewDeclarationsRequest) -> DeclarationsReply;
        /// Returns one page of a firm's declarations for a year, including corrected declarations.
        list_declarations(ListDeclarationsRequest) -> ListDeclarationsReply;
        /// Returns one page of firms, with their installations and deductions.
        list_emitters(ListFirmsRequest) -> ListEmittersReply;
        /// Returns the factors and benchmarks that apply to a year.
        list_factors(ListFactorsRequest) -> ListFactorsReply;
        /// Returns one page of firms' forecasts for a year.
        list_forecasts(ListFirmsRequest) -> ListForecastsReply;
    }

    /// Reads all pages of [`Self::list_declarations`]. The stamp is the first page's.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn all_declarations(
        &self,
        mut request: ListDeclarationsRequest,
    ) -> Result<(Vec<Declaration>, Option<Stamp>), ClientError> {
        let (mut all, mut stamp) = (Vec::new(), None);
        loop {
            let page = self.list_declarations(request).await?;
            all.extend(page.declarations);
            (stamp, request.after_number) = (stamp.or(page.stamp), page.next_after_number);
            if request.after_number == 0 {
                return Ok((all, stamp));
            }
        }
    }

    /// Reads all pages of [`Self::list_emitters`]. The stamp is the first page's.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn all_emitters(
        &self,
        mut request: ListFirmsRequest,
    ) -> Result<(Vec<Emitter>, Option<Stamp>), ClientError> {
        let (mut all, mut stamp) = (Vec::new(), None);
        loop {
            let page = self.list_emitters(request).await?;
            all.extend(page.emitters);
            (stamp, request.after_account_id) = (stamp.or(page.stamp), page.next_after_account_id);
            if request.after_account_id == 0 {
                return Ok((all, stamp));
            }
        }
    }

    /// Reads all pages of [`Self::list_forecasts`]. The stamp is the first page's.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn all_forecasts(
        &self,
        mut request: ListFirmsRequest,
    ) -> Result<(Vec<Forecast>, Option<Stamp>), ClientError> {
        let (mut all, mut stamp) = (Vec::new(), None);
        loop {
            let page = self.list_forecasts(request).await?;
            all.extend(page.forecasts);
            (stamp, request.after_account_id) = (stamp.or(page.stamp), page.next_after_account_id);
            if request.after_account_id == 0 {
                return Ok((all, stamp));
            }
        }
    }
}
