//! A cluster of this harness as `registryctl drill` wants it described.

use std::fmt::Write as _;
use std::path::Path;

use super::config::{line, quoted};
use super::plan::ClusterPlan;
use super::small_disk::SCRIPT_NAME;

/// A cluster that drills may be done to. Its commands expect the links' control socket
/// and a process id per node in the cluster's folder, as `demo cluster` leaves them.
#[derive(Clone, Copy, Debug)]
pub struct DrillTarget<'a> {
    /// Typed by whoever drills on it.
    pub name: &'a str,
    /// `dual-city` or `witnessed`.
    pub layout: &'a str,
    /// Emulated.
    pub rtt_ms: u64,
    /// Accounts that probes may write to, each with its settlement bank.
    pub accounts: &'a [(u64, u32)],
    /// The program `registry-node`.
    pub node: &'a Path,
    /// The program `link-emulator`.
    pub links: &'a Path,
    /// The program `registryctl`.
    pub registryctl: &'a Path,
    /// The program `demo`.
    pub demo: &'a Path,
    /// Target file of a cluster that waits for a backup to be restored into it.
    pub restored: Option<&'a Path>,
    /// Peer authority of the cluster whose backups may be restored into this one.
    pub source_authority: Option<&'a Path>,
    /// Whether a node may have a small disk, and why not.
    pub small_disks: Result<(), &'a str>,
}

/// Keeps the process id of the node.
const PID: &str = "pids/$NODE_NAME.pid";

impl DrillTarget<'_> {
    /// The text of a target file in the cluster's folder.
    #[must_use]
    pub fn text(&self, plan: &ClusterPlan) -> String {
        let mut out = String::new();
        line(&mut out, "name", &quoted(self.name));
        line(&mut out, "layout", &quoted(self.layout));
        line(&mut out, "rtt_ms", &self.rtt_ms.to_string());
        line(&mut out, "pki", &quoted("pki"));
        line(&mut out, "operators", "[\"operator-1\", \"operator-2\"]");
        if let Some(restored) = self.restored {
            line(&mut out, "restored", &quoted(&restored.display().to_string()));
        }
        line(&mut out, "officer", &quoted("registry-officer-1"));
        out.push_str("accounts = [\n");
        for (account_id, bank_id) in self.accounts {
            // Writing to a String cannot fail.
            let _ = writeln!(out, "    {{ account_id = {account_id}, bank_id = {bank_id} }},");
        }
        out.push_str("]\n\n[commands]\n");
        for (name, command) in self.commands() {
            line(&mut out, name, &quoted(&command));
        }
        if let Err(why) = self.small_disks {
            out.push_str("\n[left_out]\n");
            line(&mut out, "disk-full", &quoted(why));
        }
        for node in &plan.nodes {
            let own = &node.config.node;
            out.push_str("\n[[nodes]]\n");
            line(&mut out, "id", &own.id.to_string());
            line(&mut out, "name", &quoted(&own.name));
            line(&mut out, "city", &quoted(&own.city));
            line(&mut out, "endpoint", &quoted(&own.client_listen.to_string()));
            line(&mut out, "peer_address", &quoted(&own.peer_listen.to_string()));
            if let Some(address) = own.metrics_listen {
                line(&mut out, "metrics_address", &quoted(&address.to_string()));
            }
            if node.spare {
                line(&mut out, "spare", "true");
            }
        }
        out
    }

    fn commands(&self) -> Vec<(&'static str, String)> {
        let send =
            |json: &str| format!("{} --control links.sock --send {json}", shell_quoted(self.links));
        let block = |from: &str, to: &str| {
            format!(
                "'{{\"shape\":{{\"from\":{from},\"to\":{to},\"shape\":{{\"blocked\":true}}}}}}'"
            )
        };
        // The variable stands outside the quotes.
        let city = "{\"city\":\"'\"$CITY\"'\"}";
        let (registryctl, stop) = (shell_quoted(self.registryctl), stop());
        let demo = format!("{} --work-dir .", shell_quoted(self.demo));
        let mut commands = vec![
            ("kill", format!("kill -KILL $(cat {PID})")),
            ("stop", stop.clone()),
            ("start", self.start("")),
            (
                "isolate",
                format!("{} && {}", send(&block(city, "\"all\"")), send(&block("\"all\"", city))),
            ),
            ("heal", send("'{\"heal\":{\"one\":\"all\",\"other\":\"all\"}}'")),
            ("set_clock", format!("{stop}; {}", self.start(" --clock-offset-ms $OFFSET_MS"))),
            (
                "renew_certificates",
                format!(
                    "{registryctl} pki renew --dir pki --role node --name $NODE_NAME --days $DAYS \
                     --new-key && kill -HUP $(cat {PID})"
                ),
            ),
            (
                "copy_disk",
                "rm -rf older/$NODE_NAME && mkdir -p older && cp -a data/$NODE_NAME older/"
                    .to_owned(),
            ),
            ("business", format!("{demo} drill-business $STAGE --endpoints $ENDPOINTS")),
            (
                "renew_city",
                format!(
                    "names=$({demo} renew $NODE_NAMES) && for NODE_NAME in $names; do {}; done",
                    self.start("")
                ),
            ),
            ("put_back_disk", "rm -rf data/$NODE_NAME && mv older/$NODE_NAME data/".to_owned()),
        ];
        if self.small_disks.is_ok() {
            let start = format!(
                "mkdir -p disks; : > disks/$NODE_NAME; NO_COLOR=1 unshare --map-root-user --mount \
                 sh {SCRIPT_NAME} {} >> logs/$NODE_NAME.log 2>&1 &",
                shell_quoted(self.node)
            );
            commands.extend([
                ("start_on_small_disk", start),
                ("fill_disk", ": > disks/$NODE_NAME.full".to_owned()),
                ("free_disk", "rm -f disks/$NODE_NAME.full".to_owned()),
            ]);
        }
        if let Some(authority) = self.source_authority {
            let restore = format!(
                "{registryctl} backup restore --from \"$BACKUP\" --archive \"$ARCHIVE\" \
                 --to-position $POSITION --peer-ca {} --node-config $NODE_NAME.toml --node-program \
                 {}",
                shell_quoted(authority),
                shell_quoted(self.node)
            );
            commands.push(("restore", restore));
        }
        commands
    }

    fn start(&self, arguments: &str) -> String {
        format!(
            "NO_COLOR=1 {} --config $NODE_NAME.toml{arguments} >> logs/$NODE_NAME.log 2>&1 & \
             echo $! > {PID}",
            shell_quoted(self.node)
        )
    }
}

/// Waits until the node [has ended](super::has_ended), and until its data is back from a small
/// disk.
fn stop() -> String {
    format!(
        "pid=$(cat {PID}); kill -TERM $pid; \
         while grep -qsE '^(State:.[^Z]|Threads:.([2-9]|..))' /proc/$pid/status; do \
         sleep 0.02; done; \
         while [ -e disks/$NODE_NAME ]; do \
         kill -TERM $(cat {PID}) 2>/dev/null; sleep 0.05; done"
    )
}

/// A path as one word of a shell's command.
#[must_use]
pub fn shell_quoted(path: &Path) -> String {
    format!("'{}'", path.display().to_string().replace('\'', "'\\''"))
}
