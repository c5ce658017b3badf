//! The roles that a certificate can name.

use std::fmt;

/// The role of a certificate's holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// A member of the cluster; its name is its node id.
    Node,
    /// The exchange.
    Exchange,
    /// An officer of the registry.
    Registry,
    /// A settlement bank; its name is its bank id, or `<id>-<person>` for a staff member.
    Bank,
    /// An account holder. Its name is its account id, or `<id>-<person>` for a representative.
    Firm,
    /// An operator, who runs the cluster and cannot see holdings.
    Operator,
    /// An auditor, who can read everything and change nothing.
    Auditor,
    /// A provincial authority; its name is its administrative division code, or `<code>-<person>`.
    Province,
    /// An inclusive platform (碳普惠平台), which credits emission reductions to individuals.
    Platform,
    /// A public display screen, which can read only public data.
    Display,
    /// The bridge that relays messages to and from the CCER registry.
    Bridge,
    /// A clearing house; its name is its account id.
    Clearing,
}

impl Role {
    /// Every role, in the order of the access table.
    pub const ALL: [Self; 12] = [
        Self::Registry,
        Self::Exchange,
        Self::Bank,
        Self::Firm,
        Self::Operator,
        Self::Auditor,
        Self::Node,
        Self::Province,
        Self::Platform,
        Self::Display,
        Self::Bridge,
        Self::Clearing,
    ];

    /// Returns the role's name as used in certificates and actor names.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Exchange => "exchange",
            Self::Registry => "registry",
            Self::Bank => "bank",
            Self::Firm => "firm",
            Self::Operator => "operator",
            Self::Auditor => "auditor",
            Self::Province => "province",
            Self::Platform => "platform",
            Self::Display => "display",
            Self::Bridge => "bridge",
            Self::Clearing => "clearing",
        }
    }

    /// Returns whether this role's names are numeric ids.
    pub fn has_numeric_name(self) -> bool {
        matches!(self, Self::Node | Self::Bank | Self::Firm | Self::Province | Self::Clearing)
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
