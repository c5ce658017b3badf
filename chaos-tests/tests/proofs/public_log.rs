//! The published log: the same from both cities, watched by a monitor, and telling nothing.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::scratch;
use registry_client::proof::merkle::leaf_hash;
use registry_client::proof::{
    Certificate, KeyKind, NamedKey, Policy, PublicKey, SecretKey, SignedCheckpoint,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use super::{ANYBODY, BANK, OFFICER, Scene};

const MONITOR: &str = "journal monitor --policy policy.txt --from shanghai --from wuhan --state";

async fn publish(scene: &Scene, city: &str) -> anyhow::Result<()> {
    let nodes = scene.cluster.nodes_in(city).into_iter().map(|id| scene.cluster.endpoint(id));
    let nodes = nodes.collect::<anyhow::Result<Vec<_>>>()?.join(",");
    let line = format!("journal publish --out {city} --endpoints {nodes}");
    scene.ok("operator-1", &line).await.map(drop)
}

fn files_below(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        files.extend(if path.is_dir() { files_below(&path)? } else { vec![path] });
    }
    Ok(files)
}

/// What both cities' operators could sign together: they have all keys.
fn signed_by_all(scene: &Scene, mut signed: SignedCheckpoint) -> anyhow::Result<String> {
    let policy: Policy = scene.read("policy.txt")?.parse()?;
    let (text, dir) = (signed.checkpoint.to_string(), scene.cluster.plan().pki_dir());
    let nodes = policy.witnesses().iter();
    let nodes = nodes.map(|it| (&it.key, dir.join("nodes").join(&it.name).join("cosigner.key")));
    signed.signatures.clear();
    for (key, file) in [(&policy.log_keys()[0], dir.join("log.key"))].into_iter().chain(nodes) {
        signed.signatures.push(key.sign(&SecretKey::from_pem(&fs::read(file)?)?, &text, 1));
    }
    Ok(signed.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_monitor_follows_both_cities_and_shouts_at_a_second_history() -> anyhow::Result<()> {
    let scene = Scene::start("proofs-monitor").await?;
    scene.set_policy("policy.txt").await?;
    let mut earlier = Vec::new();
    for city in ["shanghai", "wuhan", "shanghai", "wuhan"] {
        scene.deposits(300).await?;
        publish(&scene, city).await?;
        earlier.push(scene.read(&format!("{city}/checkpoint"))?);
        match earlier.len() {
            1 => scene.fails(ANYBODY, &format!("{MONITOR} kept"), (4, "wuhan has no")).await?,
            _ => drop(scene.ok(ANYBODY, &format!("{MONITOR} kept --max-age 1h")).await?),
        }
    }
    assert_eq!(scene.read("kept")?, earlier[3]);
    assert_eq!(scene.read("wuhan/policy.txt")?, scene.read("policy.txt")?);
    scene.fails(BANK, "journal publish --out mine", (6, "NOT_AUTHORISED")).await?;
    let put = |file: &str, text: &str| fs::write(scene.path(file), text);

    put("wuhan/checkpoint", &earlier[1])?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "has gone back")).await?;
    put("wuhan/checkpoint", &earlier[3])?;

    // Damage is told, and is no evidence against anybody.
    scratch::copy(&scene.path("wuhan/tile"), &scene.path("tiles"))?;
    for tile in files_below(&scene.path("wuhan/tile/1"))? {
        fs::write(&tile, vec![7; fs::read(&tile)?.len()])?;
    }
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "tiles are not those")).await?;
    assert!(!scene.path("kept.evidence").exists());
    scratch::copy(&scene.path("tiles"), &scene.path("wuhan/tile"))?;

    // A place that shows something else does not keep the others from being looked at.
    put("shanghai/checkpoint", "<h1>Closed for maintenance</h1>")?;
    scene.fails(ANYBODY, &format!("{MONITOR} anew"), (7, "do not rely on shanghai")).await?;
    assert_eq!(scene.read("anew")?, earlier[3]);

    let mut other: SignedCheckpoint = earlier[2].parse()?;
    other.checkpoint.root[0] ^= 1;
    put("shanghai/checkpoint", &other.to_string())?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "do not rely on shanghai")).await?;
    let other = signed_by_all(&scene, other)?;
    put("shanghai/checkpoint", &other)?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "TWO HISTORIES")).await?;
    assert_eq!(scene.read("kept.evidence")?, format!("{other}\n{}", earlier[3]));
    scene.fails(OFFICER, "journal publish --out shanghai", (7, "do not go on from")).await?;
    // Taking it back does not undo it.
    put("shanghai/checkpoint", &earlier[2])?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "TWO HISTORIES")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_publisher_that_is_overtaken_at_a_witness_tries_again_and_says_so() -> anyhow::Result<()>
{
    const HAS_SIGNED_MORE: &[u8] = b"HTTP/1.1 409 Conflict\r\ncontent-length: 7\r\n\r\n999999\n";
    let scene = Scene::start("proofs-overtaken").await?;
    scene.set_policy("policy.txt").await?;
    let witness = TcpListener::bind("127.0.0.1:0").await?;
    let key = NamedKey::new("outside", KeyKind::Cosigner, PublicKey([1; 32]))?;
    let line = format!("witness outside {key} http://{}\n", witness.local_addr()?);
    fs::write(scene.path("wider.txt"), line + &scene.read("policy.txt")?)?;
    let mut asked = Vec::new();
    let answer = async {
        while let Ok((mut call, _)) = witness.accept().await {
            call.read_u8().await?;
            call.write_all(HAS_SIGNED_MORE).await?;
            asked.push(call);
        }
        anyhow::Ok(())
    };
    let publish = "journal publish --out public --witnesses wider.txt";
    tokio::select! {
        done = scene.fails(OFFICER, publish, (4, "signed a later checkpoint")) => done?,
        done = answer => done?,
    }
    assert_eq!(asked.len(), 3);
    Ok(())
}

/// One who knows an event but for its tonnes tries them all against what is public. That finds
/// them only with the event's salt, which is in no public file.
#[tokio::test(flavor = "multi_thread")]
async fn no_amount_is_read_or_guessed_from_what_is_public() -> anyhow::Result<()> {
    const SALT_BYTES: usize = 16;
    let scene = Scene::start("proofs-public").await?;
    scene.set_policy("policy.txt").await?;
    scene.deposits(300).await?;
    scene.pledge(4_321).await?;
    scene.ok(BANK, "pledge certificate --pledge 2 --out a.txt").await?;
    scene.ok(BANK, "pledge certificate --pledge 1 --out neighbour.txt").await?;
    publish(&scene, "wuhan").await?;
    let event = scene.read("a.txt")?.parse::<Certificate>()?.event;
    let neighbour: Certificate = scene.read("neighbour.txt")?.parse()?;
    let (known, salt) = event.split_at(event.len() - SALT_BYTES);

    let mut hashes = BTreeSet::new();
    for file in files_below(&scene.path("wuhan"))? {
        let (bytes, name) = (fs::read(&file)?, file.strip_prefix(scene.path("wuhan"))?);
        for secret in [salt, credit_code(1).as_bytes(), b"Firm ", b"CEA-", b"bank/"] {
            assert!(!bytes.windows(secret.len()).any(|it| it == secret), "{}", name.display());
        }
        match name.starts_with("tile") {
            true => hashes.extend(bytes.as_chunks::<32>().0.iter().copied()),
            false => assert!(["checkpoint", "policy.txt"].map(Path::new).contains(&name)),
        }
    }
    let tonnes = |of: u16| [(of << 1).to_le_bytes()[0] | 0x80, (of >> 6).to_le_bytes()[0]];
    let at = known.windows(2).rposition(|it| it == tonnes(4_321)).context("the tonnes")?;
    let guessed = |salt: &[u8]| {
        let with = |of| [&known[..at], &tonnes(of), &known[at + 2..], salt].concat();
        (64..8_192).find(|of| hashes.contains(&leaf_hash(&with(*of))))
    };
    assert_eq!(guessed(salt), Some(4_321), "the search itself works");
    let next_salt = &neighbour.event[neighbour.event.len() - SALT_BYTES..];
    assert_eq!([&[], &[0; SALT_BYTES][..], next_salt].map(guessed), [None; 3]);
    Ok(())
}
