//! `console`: serves pages and forms that call the registry with the user's own certificate. See
//! `docs/guides/console.md`, and decision 14 for the design.
//!
//! Related files, with paths relative to `client`:
//!
//! - `browser/web`: the pages, which are plain modules with JSDoc types, served unchanged.
//!   `assets.rs` lists them. `views.rs` has a row for each route, and `menu.rs` maps routes to
//!   pages and pages to roles. All URLs in the pages are relative, because a proxy may serve a wall
//!   display under a path.
//! - `browser/web/public`: the public wall's pages. `public.rs` has its routes, and `kept.rs` its
//!   cache.
//! - `console/src/forms`: the forms, which are the only routes that write. `presentation/zh/forms.po` has their
//!   Chinese.
//! - `presentation/zh/console.po`: the pages' Chinese. `CONTRIBUTING.md` explains how to add
//!   entries for new texts.
//! - `browser/web/vendor`: Preact, htm, Lightweight Charts and the font for figures, with their
//!   licences. `make console-vendor` builds it from the lock file.
//! - `browser/tests`: run with `make test-console`, and select tests with
//!   `ARGS=--test-name-pattern=WORD`. `PICTURES=1` saves screenshots in `target/console/pictures`.
//!   Timings are only printed, unless `BUDGETS=1` enforces their limits.

#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use output::note")]

mod advice;
mod assets;
mod browser;
mod drill_reports;
mod forms;
mod guard;
mod kept;
mod listen;
mod menu;
mod parser;
mod public;
mod pulse;
mod renewal;
mod routes;
mod server_certificate;
mod setup;
mod told;
mod views;
mod wall;

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::Holder;
use registry_command_context::global::{Global, Origin};
use registry_command_context::stop::stop_asked;
use registry_presentation::language::{self, Language};
use registry_presentation::output::{self, Page};
use registry_presentation::say;
use registry_support::errors::Usage;
use tokio::net::TcpListener;

use self::forms::Forms;
pub use self::forms::texts as form_texts;
use self::guard::{Guard, Key};
use self::menu::Menu;
use self::pulse::StatusPoller;
use self::server_certificate::ServerCertificate;
use self::wall::Wall;

/// The default port. It is fixed because a browser stores the language and theme per port.
const USUAL_PORT: u16 = 7180;
/// The time after which a page shows an error instead of waiting for a view.
const VIEW_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
pub struct Console {
    /// Port on this machine. Default: 7180, or a free port if 7180 is in use.
    ///
    /// With an SSH tunnel, use the same port at both ends.
    #[arg(long, conflicts_with = "wall")]
    port: Option<u16>,
    /// Print the link without opening a browser.
    #[arg(long)]
    no_browser: bool,
    /// Serve no forms, so that nothing can be changed from the browser.
    #[arg(long, conflicts_with = "wall")]
    read_only: bool,
    /// Folder in which forms store each request before they send it. Default: `registryctl/requests`
    /// in `$XDG_STATE_HOME` or `~/.local/state`, and on Windows in `%LOCALAPPDATA%`.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["wall", "read_only"])]
    requests: Option<PathBuf>,
    /// Start with the page that imports your TLS certificate, your key and the registry's
    /// addresses, for example to replace a certificate that is about to expire.
    ///
    /// The page also appears without this flag if nothing is configured and a browser is opened.
    #[arg(long, conflicts_with_all = ["wall", "read_only"])]
    setup: bool,
    /// Folder in which `drill` stores its reports.
    #[arg(long, default_value = "target/drill", value_name = "DIR")]
    reports: PathBuf,
    /// File that lists the days for which the exchange really published figures. The price board
    /// labels all other days as generated. Only for a registry with sample data.
    #[arg(long, value_name = "FILE")]
    published_days: Option<PathBuf>,
    #[command(flatten)]
    wall: Wall,
}

/// The state that all requests share.
struct Site {
    /// The global flags, including the connection to the cluster that all views share.
    global: Global,
    holder: Holder,
    menu: Menu,
    /// `None` for a wall display, a read-only console, and a role without forms.
    forms: Option<Arc<Forms>>,
    pulse: StatusPoller,
    reports: PathBuf,
    published_days: Option<PathBuf>,
    /// The language of the pages until the user chooses another. `None` means the browser's
    /// language.
    language: Option<Language>,
}

/// The listening socket, the checks for its requests, and the link that the user opens.
struct Frontend {
    listener: TcpListener,
    /// The TLS certificate of a wall display. `None` for a console on the loopback interface.
    certificate: Option<Arc<ServerCertificate>>,
    guard: Guard,
    link: String,
}

impl Frontend {
    fn print_link(&self, global: &Global) -> Result<()> {
        output::answer(
            Page::default().verbatim("link", format!("{}\n", self.link)),
            global.output_options(),
            false,
        )
    }
}

impl Console {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let locked_key = setup::locked_key(self, global);
        match locked_key.is_some() || setup::is_wanted(self, global) {
            true => Box::pin(setup::run(self, global, locked_key)).await,
            false => Box::pin(self.serve(global, None)).await,
        }
    }

    /// Serves the console until it is stopped. `opened` is the frontend of the setup page, whose
    /// link the user has already opened.
    async fn serve(&self, global: &Global, opened: Option<Frontend>) -> Result<Page> {
        let identity = global.own_identity()?;
        let site = Arc::new(self.site(global, identity.holder()?)?);
        let is_new = opened.is_none();
        let door = match opened.or(self.wall.door().await?) {
            Some(door) => door,
            None => self.on_loopback().await?,
        };
        let tls = door.certificate.clone().map(ServerCertificate::acceptor).transpose()?;
        let stop = stop_asked();
        if is_new {
            door.print_link(global)?;
        }
        let Holder { role, name, .. } = &site.holder;
        output::note(&say!(
            "the console is running with the identity {role}/{name}; press Ctrl-C to stop it"
        ));
        let is_opened = is_new && tls.is_none() && !self.no_browser;
        // The redirect file is deleted when the console stops.
        let _redirect = is_opened.then(|| browser::open(&door.link)).transpose()?;
        site.forms.iter().for_each(|forms| forms.resume(&site));
        let guard = if site.forms.is_some() { door.guard.with_writes() } else { door.guard };
        let router = routes::router(Arc::clone(&site), guard);
        tokio::select! {
            never = listen::serve(&door.listener, tls, router) => match never {},
            never = Box::pin(renewal::watch(&site, identity, door.certificate)) => match never {},
            never = Box::pin(site.pulse.beat(&site.global, &site.holder)) => match never {},
            asked = stop => asked?,
        }
        Ok(Page::default())
    }

    fn site(&self, global: &Global, holder: Holder) -> Result<Site> {
        let menu = match self.wall.shown() {
            Some(wall) => Menu::of_wall(wall, &holder.role)?,
            None => Menu::of_role(&holder.role, !self.read_only)?,
        };
        let forms =
            menu.has_forms().then(|| Forms::new(self.requests.clone(), global)).transpose()?;
        let published_days = self.published_days.clone().or(global.connection.published_days()?);
        // Read the file now, so that an error appears in the terminal and not only on a page.
        published_days.as_deref().map(views::published_days).transpose()?;
        let is_chinese = language::chosen() == Language::Zh;
        Ok(Site {
            global: Global {
                origin: Origin::Console,
                ..global.holding(global.connector()?.with_timeout(VIEW_TIMEOUT))
            },
            pulse: StatusPoller::new(holder.expires_at_ms),
            holder,
            menu,
            forms: forms.map(Arc::new),
            reports: self.reports.clone(),
            published_days,
            language: global.lang.or(is_chinese.then_some(Language::Zh)),
        })
    }

    async fn on_loopback(&self) -> Result<Frontend> {
        let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = match (bind(self.port.unwrap_or(USUAL_PORT)).await, self.port) {
            (Ok(listener), _) => listener,
            (Err(_), None) => bind(0).await.context("no port of this machine is free")?,
            (Err(error), Some(port)) => bail!(Usage(say!(
                "--port {port} cannot be used: {error}; choose another, or leave it out"
            ))),
        };
        let port = listener.local_addr()?.port();
        let key = Key::random().context("cannot get random numbers from the operating system")?;
        let link = format!("http://127.0.0.1:{port}/#key={}", key.text());
        Ok(Frontend { listener, certificate: None, guard: Guard::on_loopback(port, key), link })
    }
}
