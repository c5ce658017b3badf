//! Installations, monthly declarations, factors and forecasts.

use registry_proto::registry::{
    Declaration, Emitter, Forecast, ListDeclarationsRequest, ListFirmsRequest, Stamp,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;

impl ReadClient {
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
