//! Go's packages for transparency logs believe what real nodes sign, follow the log over HTTP, and
//! cosign it as a witness from outside: `chaos-tests/outsider`.

use std::fs;
use std::process::Stdio;

use anyhow::{Context as _, ensure};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use super::{ANYBODY, BANK, Scene};

fn outsider(scene: &Scene, arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = Command::new(std::env::var_os("OUTSIDER").context("run make test-proofs")?);
    command.args(arguments).current_dir(scene.path("")).kill_on_drop(true);
    Ok(command)
}

async fn believes(scene: &Scene, arguments: &[&str]) -> anyhow::Result<()> {
    let done = outsider(scene, arguments)?.output().await?;
    ensure!(done.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&done.stderr));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Go: make test-proofs"]
async fn other_peoples_tools_verify_follow_and_cosign() -> anyhow::Result<()> {
    let scene = Scene::start("proofs-outsider").await?;
    scene.set_policy("policy.txt").await?;
    let mut server =
        outsider(&scene, &["serve", "policy.txt", "public"])?.stdout(Stdio::piped()).spawn()?;
    let mut said = BufReader::new(server.stdout.take().context("its output")?).lines();
    let said = said.next_line().await?.context("its key and address")?;
    let (_, address) = said.split_once(' ').context("its address")?;
    let policy = scene.read("policy.txt")?;
    let wider = format!("witness outside {said}\ngroup wider all registry outside\nquorum wider");
    fs::write(scene.path("wider.txt"), policy.replace("quorum registry", &wider))?;

    let publish = "journal publish --out public --witnesses wider.txt";
    let monitor = format!("journal monitor --policy wider.txt --from {address} --state kept");
    // The last fills a tile of the second level.
    for events in [300, 500, 66_000] {
        scene.deposits(events).await?;
        scene.ok("operator-1", publish).await?;
        believes(&scene, &["follow", "wider.txt", address, "followed"]).await?;
        scene.ok(ANYBODY, &monitor).await?;
    }
    scene.ok(BANK, "pledge certificate --pledge 1 --out a.txt").await?;
    believes(&scene, &["verify", "policy.txt", "a.txt"]).await?;
    assert!(believes(&scene, &["verify", "wider.txt", "a.txt"]).await.is_err());

    // Another publisher is told what the witness signed last, and goes on from there.
    scene.ok("operator-1", "journal publish --out second --witnesses wider.txt").await?;
    server.kill().await?;
    scene
        .fails("operator-1", publish, (4, "without the cosignature of the witness outside"))
        .await?;
    scene.ok(ANYBODY, "journal monitor --policy policy.txt --from public --state kept").await?;
    Ok(())
}
