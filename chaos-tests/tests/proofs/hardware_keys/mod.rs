//! Keys in hardware modules. Each node and each participant has its own SoftHSM token, which it
//! reaches through `faulty_module.c`.

mod nodes;
mod participants;

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use tokio::process::Command;

use super::{ANYBODY, Scene};

const PIN: &str = "right-pin-2718";
const WRONG_PIN: &str = "wrong-pin-3141";

/// A folder with a library, a token and a PIN file.
struct Module {
    folder: PathBuf,
}

async fn run(command: &mut Command) -> anyhow::Result<()> {
    let done = command.output().await.with_context(|| format!("{command:?}"))?;
    ensure!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    Ok(())
}

impl Module {
    async fn new(scene: &Scene, owner: &str) -> anyhow::Result<Self> {
        let softhsm = std::env::var("SOFTHSM_LIBRARY").context("run make test-hardware-keys")?;
        let module = Self { folder: scene.path(&format!("module-{owner}")) };
        fs::create_dir_all(module.path("tokens"))?;
        let source = module.path("module.c");
        fs::write(&source, include_str!("faulty_module.c"))?;
        let mut compile = Command::new("cc");
        compile.args(["-shared", "-fPIC", &format!("-DSOFTHSM={softhsm:?}"), "-o"]);
        run(compile.arg(module.path("module.so")).arg(source).arg("-ldl")).await?;
        let setting = format!("directories.tokendir = {}\n", module.path("tokens").display());
        fs::write(module.path("softhsm2.conf"), setting)?;
        let mut init = Command::new("softhsm2-util");
        init.env("SOFTHSM2_CONF", module.path("softhsm2.conf")).args(["--module", &softhsm]);
        init.args(["--init-token", "--free", "--label", "test", "--so-pin", "87654321"]);
        run(init.args(["--pin", PIN])).await?;
        module.set_pin(PIN)?;
        module.set_fault("")?;
        Ok(module)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    fn uri(&self, object: &str) -> String {
        let folder = self.folder.display().to_string().replace('%', "%25").replace(' ', "%20");
        format!(
            "pkcs11:token=test;object={object}?module-path={folder}/module.so&pin-source={folder}/pin"
        )
    }

    /// Replaces the file atomically, so that a node never reads half of a PIN.
    fn set_pin(&self, pin: &str) -> anyhow::Result<()> {
        let new = self.path("pin.new");
        fs::write(&new, format!("{pin}\r\n"))?;
        fs::set_permissions(&new, fs::Permissions::from_mode(0o600))?;
        Ok(fs::rename(new, self.path("pin"))?)
    }

    fn set_fault(&self, fault: &str) -> anyhow::Result<()> {
        Ok(fs::write(self.path("fault"), fault)?)
    }

    fn logins(&self) -> anyhow::Result<u64> {
        Ok(fs::metadata(self.path("logins"))?.len())
    }

    /// Creates a key in the token, puts it first in a key file, and returns its public key.
    async fn add_key(&self, scene: &Scene, object: &str, file: &Path) -> anyhow::Result<String> {
        let line = format!("signing new-key --out new.key --pkcs11 {}", self.uri(object));
        let created = scene.ok(ANYBODY, &line).await?;
        let keys = scene.read("new.key")? + &fs::read_to_string(file).unwrap_or_default();
        fs::write(scene.path("new.key"), keys)?;
        fs::rename(scene.path("new.key"), file)?;
        Ok(created["public_key"].as_str().context("a public key")?.to_owned())
    }
}
