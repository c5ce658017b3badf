//! An IP network in the topology file.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use registry_presentation::say;
use serde::Deserialize;

/// A network such as `10.3.0.0/24`, or a single address.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Network {
    pub(super) address: IpAddr,
    /// The length of the prefix in bits. A single address has no prefix.
    prefix: Option<u32>,
}

impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Self {
        Self { address, prefix: None }
    }
}

impl TryFrom<String> for Network {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let invalid = || say!("{text:?} is not an IP address or a network such as \"10.3.0.0/24\"");
        let Some((address, prefix)) = text.split_once('/') else {
            return text.parse::<IpAddr>().map(Self::from).map_err(|_| invalid());
        };
        let address: IpAddr = address.parse().map_err(|_| invalid())?;
        let prefix: u32 = prefix.parse().map_err(|_| invalid())?;
        let first = first_address(address, prefix).ok_or_else(invalid)?;
        if first != address {
            return Err(say!(
                "{text:?} is ambiguous: write \"{address}\" for one machine, or \
                 \"{first}/{prefix}\" for the whole network"
            ));
        }
        Ok(Self { address, prefix: Some(prefix) })
    }
}

/// Returns the first address of a network, or `None` if the prefix is longer than an address.
fn first_address(address: IpAddr, prefix: u32) -> Option<IpAddr> {
    Some(match address {
        IpAddr::V4(address) => {
            let mask = u32::MAX.checked_shl(u32::BITS.checked_sub(prefix)?).unwrap_or(0);
            Ipv4Addr::from_bits(address.to_bits() & mask).into()
        }
        IpAddr::V6(address) => {
            let mask = u128::MAX.checked_shl(u128::BITS.checked_sub(prefix)?).unwrap_or(0);
            Ipv6Addr::from_bits(address.to_bits() & mask).into()
        }
    })
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.prefix {
            Some(prefix) => write!(f, "{}/{prefix}", self.address),
            None => self.address.fmt(f),
        }
    }
}
