//! Validates a topology.
//!
//! Names and addresses are inserted into shell commands, YAML and firewall rules without quoting.
//! These checks therefore allow only characters that have no special meaning in any of them.

use std::collections::BTreeSet;
use std::net::IpAddr;

use registry_drill::target::is_target_command;
use registry_presentation::say;

use super::hosts::RENDERED_KEYS;
use super::topology::{Host, Layout, Mistake, Runtime, Topology};

/// Maximum length of a name. Kubernetes adds prefixes and suffixes, and allows 63 characters.
const MAX_NAME_LENGTH: usize = 32;
/// Names that have a special meaning in an Ansible inventory.
const RESERVED_NAMES: [&str; 3] = ["all", "localhost", "ungrouped"];
/// Keys of a node's configuration that are not sections of settings.
const RESERVED_SECTIONS: [&str; 4] = ["cluster_id", "dial", "layout", "members"];
/// The lowest port on which a process without privileges may listen.
const FIRST_UNPRIVILEGED_PORT: u16 = 1024;

type Outcome = Result<(), Mistake>;

fn require(is_valid: bool, key: &str, text: impl Into<String>) -> Outcome {
    if is_valid { Ok(()) } else { Err(Mistake { key: key.to_owned(), text: text.into() }) }
}

/// Requires 1 to `limit` letters, digits and characters of `signs`, starting with a letter or digit.
fn require_plain(key: &str, value: &str, limit: usize, signs: &str) -> Outcome {
    let is_valid = value.len() <= limit
        && value.starts_with(|first: char| first.is_ascii_alphanumeric())
        && value.chars().all(|letter| letter.is_ascii_alphanumeric() || signs.contains(letter));
    let text = say!(
        "{value:?} is not allowed here: use 1 to {limit} letters, digits and characters of \
         \"{signs}\", and begin with a letter or a digit"
    );
    require(is_valid, key, text)
}

fn require_name(key: &str, name: &str) -> Outcome {
    let is_allowed = |letter: char| matches!(letter, 'a'..='z' | '0'..='9' | '-');
    let is_valid = name.len() <= MAX_NAME_LENGTH
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && !name.ends_with('-')
        && name.chars().all(is_allowed);
    let text = say!(
        "{name:?} is not a valid name: use up to {MAX_NAME_LENGTH} lower-case letters, digits and \
         hyphens, begin with a letter, and do not end with a hyphen"
    );
    require(is_valid, key, text)?;
    let text = say!("the name {name:?} is reserved by Ansible: choose another name");
    require(!RESERVED_NAMES.contains(&name), key, text)
}

/// The values that may appear only once in the file, each with its kind.
#[derive(Default)]
struct UniqueValues(BTreeSet<(&'static str, String)>);

impl UniqueValues {
    fn add(&mut self, key: &str, kind: &'static str, value: &str) -> Outcome {
        let is_new = self.0.insert((kind, value.to_ascii_lowercase()));
        require(is_new, key, say!("{value} appears twice, but must be unique: change one of them"))
    }
}

impl Topology {
    pub(super) fn check(&self) -> Outcome {
        require_plain("cluster_id", &self.cluster_id, 64, "-_")?;
        self.check_image()?;
        self.check_people()?;
        self.check_access()?;
        self.check_cities()?;
        self.check_layout()?;
        self.check_settings()?;
        self.check_drill()
    }

    fn check_image(&self) -> Outcome {
        let uses_containers = self.runtime != Runtime::Systemd;
        let Some(image) = &self.image else {
            let text = "this runtime needs a container image: add the key `image`";
            return require(!uses_containers, "runtime", text);
        };
        let text = "the runtime systemd uses no image: remove this key, or set `runtime`";
        require(uses_containers, "image", text)?;
        require_plain("image", image, 255, "-_.:/@")
    }

    fn check_people(&self) -> Outcome {
        let mut unique = UniqueValues::default();
        for (list, names) in [("operators", &self.operators), ("officers", &self.officers)] {
            let text = "list at least two people, because one approves the other's proposals";
            require(names.len() >= 2, list, text)?;
            for (index, name) in names.iter().enumerate() {
                let key = format!("{list}.{index}");
                require_plain(&key, name, MAX_NAME_LENGTH, "-")?;
                unique.add(&key, list, name)?;
            }
        }
        Ok(())
    }

    fn check_access(&self) -> Outcome {
        let text = "the firewalls would refuse every operator: list the operators' addresses";
        require(!self.allow.operators.is_empty(), "allow.operators", text)?;
        require_plain("ssh.user", &self.ssh.user, MAX_NAME_LENGTH, "-_.")?;
        require(self.ssh.port > 0, "ssh.port", "use a port from 1 to 65535")?;
        let ports = [
            ("ports.client", self.ports.client),
            ("ports.peer", self.ports.peer),
            ("ports.metrics", self.ports.metrics),
        ];
        let mut unique = UniqueValues::default();
        unique.add("ssh.port", "port", &self.ssh.port.to_string())?;
        for (key, port) in ports {
            let text = "a node does not run as root: use a port from 1024 to 65535";
            require(port >= FIRST_UNPRIVILEGED_PORT, key, text)?;
            unique.add(key, "port", &port.to_string())?;
        }
        Ok(())
    }

    fn check_cities(&self) -> Outcome {
        let mut unique = UniqueValues::default();
        for (index, city) in self.cities.iter().enumerate() {
            let key = format!("cities.{index}");
            require_name(&format!("{key}.name"), &city.name)?;
            unique.add(&format!("{key}.name"), "city", &city.name)?;
            for (index, host) in city.hosts.iter().enumerate() {
                self.check_host(&format!("{key}.hosts.{index}"), host, &mut unique)?;
            }
        }
        Ok(())
    }

    fn check_host(&self, key: &str, host: &Host, unique: &mut UniqueValues) -> Outcome {
        let [id, name, ip, dns, ssh] =
            ["id", "name", "ip", "dns", "ssh"].map(|field| format!("{key}.{field}"));
        require(host.id > 0, &id, "a node's id must be greater than 0")?;
        unique.add(&id, "id", &host.id.to_string())?;
        require_name(&name, &host.name)?;
        unique.add(&name, "name", &host.name)?;
        let address = host.ip;
        let is_local = address.is_loopback() || address.is_unspecified() || address.is_multicast();
        let text = say!("other hosts cannot connect to {address}: give the host's own address");
        require(!is_local, &ip, text)?;
        let is_same_family =
            self.hosts().take(1).all(|(_, of)| of.ip.is_ipv4() == address.is_ipv4());
        require(is_same_family, &ip, "use IPv4 for all hosts, or IPv6 for all hosts")?;
        unique.add(&ip, "ip", &address.to_string())?;
        if let Some(value) = &host.dns {
            let text = "`dns` takes a host name: remove this key to use the address in `ip`";
            require(value.parse::<IpAddr>().is_err(), &dns, text)?;
            require_plain(&dns, value, 253, "-.")?;
            unique.add(&dns, "dns", value)?;
        }
        if let Some(value) = host.ssh.as_ref().filter(|value| value.parse::<IpAddr>().is_err()) {
            require_plain(&ssh, value, 253, "-.")?;
        }
        unique.add(&ssh, "ssh", &host.ssh_address())
    }

    fn check_layout(&self) -> Outcome {
        let sizes: Vec<usize> = self.cities.iter().map(|city| city.members().count()).collect();
        let listed = self.cities.iter().zip(&sizes);
        let listed: Vec<String> = listed.map(|(of, size)| format!("{}={size}", of.name)).collect();
        let found = listed.join(", ");
        match self.layout {
            Layout::DualCity => {
                let text = say!(
                    "the layout dual-city needs two cities with 3 hosts each, not counting spare \
                     hosts, but the file has [{found}]"
                );
                require(sizes == [3, 3], "layout", text)
            }
            // Drills treat the first two cities as the main cities.
            Layout::Witnessed => {
                let text = say!(
                    "the layout witnessed needs two cities with 2 hosts each, followed by a \
                     witness site with 1 host, not counting spare hosts, but the file has [{found}]"
                );
                require(sizes == [2, 2, 1], "layout", text)
            }
        }
    }

    fn check_settings(&self) -> Outcome {
        for (section, settings) in &self.settings {
            let derived = |name: &str| {
                say!("{name} is derived from the topology: remove it from the settings")
            };
            let key = format!("settings.{section}");
            require_plain(&key, section, 64, "_")?;
            require(!RESERVED_SECTIONS.contains(&section.as_str()), &key, derived(section))?;
            for name in settings.keys() {
                let (key, full_name) = (format!("{key}.{name}"), format!("{section}.{name}"));
                require_plain(&key, name, 64, "_")?;
                require(!RENDERED_KEYS.contains(&full_name.as_str()), &key, derived(&full_name))?;
            }
        }
        Ok(())
    }

    fn check_drill(&self) -> Outcome {
        let mut unique = UniqueValues::default();
        for (index, account) in self.drill.accounts.iter().enumerate() {
            unique.add(&format!("drill.accounts.{index}"), "account", &account.to_string())?;
        }
        for name in self.drill.commands.keys() {
            let text =
                say!("drills have no command {name:?}: `registryctl runbook drills` lists them");
            require(is_target_command(name), &format!("drill.commands.{name}"), text)?;
        }
        Ok(())
    }
}
