//! Defines which console pages each role sees, and which API routes (views) each page reads.
//!
//! The menu is only a convenience: it hides pages whose calls would be denied. Access is enforced
//! by the nodes.

use anyhow::{Result, bail};
use registry_presentation::say;
use registry_support::errors::Usage;

use crate::forms;
use crate::wall::WallKind;

/// A page of the console.
pub(crate) struct Entry {
    /// The name of a console page. The page's code is in `pages/<name>.js` and in the folder
    /// `pages/<name>`.
    pub name: &'static str,
    roles: &'static [&'static str],
    pub(super) views: &'static [&'static str],
}

/// The roles that may query the status of the nodes.
pub(super) const STAFF: &[&str] = &["registry", "exchange", "auditor", "operator"];
const HOLDERS: &[&str] = &["registry", "auditor", "bank", "firm"];

const PRICES: Entry = Entry {
    name: "prices",
    roles: &["registry", "exchange", "auditor", "bank", "firm", "province", "display"],
    views: &["instruments", "board", "prices", "published"],
};

/// All pages, in menu order.
pub(super) const PAGES: &[Entry] = &[
    Entry {
        name: "inbox",
        roles: &[
            "registry", "exchange", "auditor", "operator", "bank", "firm", "province", "clearing",
        ],
        views: &["inbox", "names"],
    },
    PRICES,
    Entry {
        name: "settlement",
        roles: &["registry", "exchange", "auditor"],
        views: &[
            "days",
            "calendar",
            "day",
            "held",
            "trades",
            "shortages",
            "trade",
            "clearing",
            "reconciliation",
        ],
    },
    Entry {
        name: "bank",
        roles: &["bank"],
        views: &["days", "payments", "withdrawals", "reconciliation"],
    },
    Entry { name: "pledges", roles: HOLDERS, views: &["pledge", "pledge-story", "pledges"] },
    Entry { name: "portfolio", roles: &["bank"], views: &["portfolio"] },
    Entry {
        name: "account",
        roles: HOLDERS,
        views: &["accounts", "overview", "statement", "locks", "carry-overs"],
    },
    Entry {
        name: "compliance",
        roles: &["registry", "auditor", "province", "firm"],
        views: &["obligations", "overview", "surrenders", "province", "parameters"],
    },
    Entry {
        name: "emissions",
        roles: &["registry", "auditor", "province", "firm"],
        views: &["forecast", "declarations", "at-risk", "factors"],
    },
    Entry {
        name: "approvals",
        roles: &["registry", "auditor", "operator", "province", "firm", "exchange", "bank"],
        views: &["proposals"],
    },
    Entry {
        name: "persons",
        roles: &["registry", "auditor", "province", "firm", "bank"],
        views: &["persons", "signing-keys"],
    },
    Entry { name: "events", roles: HOLDERS, views: &["events"] },
    Entry { name: "exceptions", roles: &["registry", "auditor"], views: &["exceptions"] },
    Entry { name: "cluster", roles: STAFF, views: &["cluster", "runbook"] },
    Entry { name: "drills", roles: STAFF, views: &["drills", "drill", "drill-running"] },
];

/// The pages of a console that can write. The catalogue of forms decides which roles have them.
pub(super) const FORM_PAGES: &[Entry] = &[
    Entry { name: "forms", roles: &[], views: &["accounts"] },
    Entry { name: "requests", roles: &[], views: &["outcomes"] },
];

/// The settlement page for a wall display. It omits delivered trades, holdings and bank balances.
const SETTLEMENT_WALL: Entry = Entry {
    name: "settlement",
    roles: &[],
    views: &["days", "calendar", "day", "held", "clearing"],
};

/// The page of the public site (`--wall public`). Its code is in the folder `public`, which is
/// served only in that mode.
pub(super) const PUBLIC_WALL: Entry = Entry {
    name: "public",
    roles: &[],
    views: &["report", "index", "status", "summary", "cancellations", "reorganisations"],
};

/// The pages of one console.
pub(crate) struct Menu {
    pages: Vec<&'static Entry>,
    pub(super) is_wall: bool,
}

impl Menu {
    pub(super) fn of_role(role: &str, may_write: bool) -> Result<Self> {
        let mut pages: Vec<&Entry> =
            PAGES.iter().filter(|page| page.roles.contains(&role)).collect();
        if may_write && forms::exist_for(role) {
            // The forms follow the inbox, which is the first page.
            pages.splice(1..1, FORM_PAGES);
        }
        if pages.is_empty() {
            bail!(Usage(say!("the console has no page for the role {role}")));
        }
        Ok(Self { pages, is_wall: false })
    }

    /// Returns the menu of a wall display. Fails unless `role` is the least privileged role that
    /// can read the display's page, because the display's machine stands in a public place.
    pub(super) fn of_wall(wall: WallKind, role: &str) -> Result<Self> {
        let (page, needed) = match wall {
            WallKind::Prices => (&PRICES, "display"),
            WallKind::Settlement => (&SETTLEMENT_WALL, "auditor"),
            WallKind::Public => (&PUBLIC_WALL, "display"),
        };
        if role != needed {
            bail!(Usage(say!(
                "this wall display needs a certificate with the role {needed}, not {role}: give \
                 that certificate with --identity"
            )));
        }
        Ok(Self { pages: vec![page], is_wall: true })
    }

    pub(super) fn is_public(&self) -> bool {
        self.names() == [PUBLIC_WALL.name]
    }

    pub(super) fn has_forms(&self) -> bool {
        self.names().contains(&FORM_PAGES[0].name)
    }

    pub(super) fn names(&self) -> Vec<&'static str> {
        self.pages.iter().map(|page| page.name).collect()
    }

    pub(super) fn has_view(&self, name: &str) -> bool {
        self.pages.iter().any(|page| page.views.contains(&name))
    }

    /// Returns whether a static file is needed by this menu, because it belongs to one of the
    /// menu's pages or is shared by all pages.
    pub(super) fn has_file(&self, path: &str) -> bool {
        if path == "index.html" || path.starts_with("public/") {
            return self.is_public() == path.starts_with("public/");
        }
        let Some(rest) = path.strip_prefix("pages/") else { return true };
        self.pages.iter().any(|page| rest.split(['/', '.']).next() == Some(page.name))
    }
}
