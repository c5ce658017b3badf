//! Carbon inclusion platforms, and the quotas up to which they may credit their users.

use super::state::Platform;
use super::{
    Grams, InclusiveEvent, InclusiveReceipt, PLATFORM_NAME_LIMIT, PlatformId, messages,
    positive_grams, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::topics::cluster::Series;
use crate::topics::holder::account::overflow;

impl Ledger {
    /// Increases a platform's quota. If no platform has this name yet, a new platform is admitted.
    pub(super) fn grant_quota(
        &mut self,
        name: &str,
        grams: Grams,
        document: &str,
    ) -> Result<InclusiveReceipt, Rejection> {
        const FIELD: &str = "quantity_grams";
        check_name(name)?;
        positive_grams(grams, FIELD)?;
        text::check_line(document, "document")?;
        // The sum of all platforms' quotas must fit in an `i64`. Every later sum of grams is
        // smaller, and so cannot overflow.
        let all = self
            .inclusive
            .books
            .platforms
            .iter()
            .map(|(_, platform)| platform.quota)
            .try_fold(grams, Grams::checked_add);
        all.ok_or_else(|| overflow(FIELD))?;
        let known = self.inclusive.books.platform_named(name);
        let platform = match known {
            Some(known) => known,
            None => {
                let next = u16::try_from(self.next_number(Series::Platform)).ok();
                PlatformId(next.ok_or_else(|| overflow("platform"))?)
            }
        };

        if known.is_none() {
            let admitted = Platform {
                name: name.to_owned(),
                quota: Grams(0),
                credited: Grams(0),
                burned: Grams(0),
                accounts: 0,
                last_batch: 0,
            };
            self.put(record::InclusivePlatform(platform), admitted);
        }
        self.change(record::InclusivePlatform(platform), |platform| {
            platform.quota = platform.quota.checked_add(grams).unwrap_or_default();
        });
        let (name, document) = (name.to_owned(), document.to_owned());
        self.record(
            InclusiveEvent::InclusiveQuotaGranted { platform, name, grams, document },
            Vec::new(),
        );
        self.platform_receipt(platform)
    }

    pub(super) fn platform_receipt(
        &self,
        platform: PlatformId,
    ) -> Result<InclusiveReceipt, Rejection> {
        let view = self.inclusive.books.view(platform).ok_or_else(|| unknown_platform(""))?;
        Ok(InclusiveReceipt::Platform(view))
    }

    /// Returns the platform with this name.
    ///
    /// # Errors
    /// Rejects with `UNKNOWN_PLATFORM` if no platform with this name has been admitted.
    pub fn known_platform(&self, name: &str) -> Result<PlatformId, Rejection> {
        self.inclusive.books.platform_named(name).ok_or_else(|| unknown_platform(name))
    }
}

fn unknown_platform(name: &str) -> Rejection {
    let message = messages::unknown_platform(name);
    Rejection::new(Reason::UnknownPlatform, "platform", message)
}

/// Checks that a platform's name follows the rules for names in TLS certificates.
fn check_name(name: &str) -> Result<(), Rejection> {
    const FIELD: &str = "platform";
    text::check_line(name, FIELD)?;
    if name.len() > PLATFORM_NAME_LIMIT {
        let message = messages::name_too_long(FIELD, name.len(), PLATFORM_NAME_LIMIT);
        return Err(Rejection::new(Reason::TooLong, FIELD, message));
    }
    if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
        let message = messages::invalid_name(FIELD);
        return Err(Rejection::new(Reason::BadCharacter, FIELD, message));
    }
    Ok(())
}
