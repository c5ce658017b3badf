//! Clusters of real `registry-node` processes.

mod clients;
mod command_line;
mod config;
mod drill_target;
mod groups;
mod links;
mod monitoring;
mod plan;
mod ports;
mod process;
mod procfs;
mod renewal;
mod running;
mod served_copy;
mod small_disk;
mod spare;
mod states;
mod time_source;

pub use command_line::registryctl_command;
pub use config::{
    Dial, LimitsSection, LogSection, Member, NodeConfig, NodeSection, RaftSection, TlsSection,
};
pub use drill_target::{DrillTarget, shell_quoted};
pub use links::{link_control, start_links};
pub use plan::{ClusterPlan, Layout, deployed_configs, repository_root};
pub use process::{Managed, find_binary, signal, tail};
pub use procfs::{ProcessUsage, command_line, has_ended, machine_busy_us};
pub use renewal::{machine_of, renew_city};
pub use running::Cluster;
pub use served_copy::ServedCopy;
pub use small_disk::prepare_small_disks;
pub use states::HeldState;
pub use time_source::TimeSource;
