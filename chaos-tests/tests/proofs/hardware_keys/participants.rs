//! A participant signs with a module, and sends nothing that the module has not signed.

use std::fs;

use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::open_day;
use registry_client::proto::GetDayRequest;
use registry_client::{ClientError, SubmitOptions};

use super::{Module, PIN, WRONG_PIN};
use crate::signatures::signers;
use crate::{ANYBODY, BANK, OFFICER, Scene};

/// Registers a key in a new module. No role is required to sign, so the nodes would accept any
/// request that a client wrongly sent without its signature.
async fn register(scene: &Scene, holder: &str) -> anyhow::Result<(Module, String)> {
    let user = holder.replace('/', "-");
    let module = Module::new(scene, &user).await?;
    let file = scene.cluster.plan().pki_dir().join(format!("users/{user}.signing.key"));
    let key = module.add_key(scene, "signing", &file).await?;
    let line = format!("signing register --holder {holder} --public-key {key} --document d");
    scene.by_two(&line).await?;
    Ok((module, key))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn a_bank_sends_nothing_while_its_module_fails() -> anyhow::Result<()> {
    let scene = Scene::start("hardware-keys-bank").await?;
    let (module, key) = register(&scene, "bank/102").await?;
    let uri = module.uri("signing");
    let again = format!("signing new-key --out other.key --pkcs11 {uri}");
    scene.fails(ANYBODY, &again, (1, "already has a key")).await?;
    let exposed = scene.run(ANYBODY, &format!("{again}&pin-value={PIN}")).await?;
    assert!(exposed.code == Some(2) && !exposed.said.contains(PIN), "{exposed:?}");
    let linked = scene.ok(ANYBODY, &format!("signing link-key --out a.key --pkcs11 {uri}")).await?;
    assert_eq!(linked["public_key"], key);

    let release = "pledge release --pledge 1 --version 3 --all";
    for (fault, cause) in
        [("removed", "DeviceRemoved"), ("corrupt", "does not match"), ("hang", "did not respond")]
    {
        module.set_fault(fault)?;
        scene.fails(BANK, release, (1, cause)).await?;
    }
    scene.ok(BANK, "pledge show 1").await?;
    module.set_fault("")?;
    module.set_pin(WRONG_PIN)?;
    let before = module.logins()?;
    for cause in ["rejected the PIN", "earlier wrong PIN", "repair the hardware module"] {
        scene.fails(BANK, release, (1, cause)).await?;
    }
    assert_eq!(module.logins()?, before + 1);

    module.set_pin(PIN)?;
    let checked = scene.ok(ANYBODY, "signing check-key a.key").await?;
    assert_eq!(checked["keys"][0]["public_key"], key);
    // The pledge still has version 3, so no earlier attempt was applied.
    scene.ok(BANK, release).await?;
    assert_eq!(signers(&scene).await?, ["bank/102"]);
    assert!(!fs::exists(scene.path("other.key"))?);
    scene.ok(OFFICER, "audit").await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn keys_are_created_and_found_in_modules_that_differ_from_softhsm() -> anyhow::Result<()> {
    let scene = Scene::start("hardware-keys-habits").await?;
    let module = Module::new(&scene, "habits").await?;
    for habit in [
        "curve-by-text",
        "curve-by-id",
        "no-type-search",
        "public-by-id",
        "bit-string",
        "zero-padding",
    ] {
        module.set_fault(habit)?;
        let key = module.add_key(&scene, habit, &scene.path("all.key")).await?;
        let link = format!("signing link-key --out {habit}.key --pkcs11 {}", module.uri(habit));
        assert_eq!(scene.ok(ANYBODY, &link).await?["public_key"], key, "{habit}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SoftHSM: make test-hardware-keys"]
async fn a_submission_stops_at_the_first_unsigned_chunk_and_resumes() -> anyhow::Result<()> {
    let scene = Scene::start("hardware-keys-exchange").await?;
    let (module, _) = register(&scene, "exchange/sh").await?;
    let (registry, exchange) = (scene.cluster.registry()?, scene.cluster.exchange()?);
    let date = scene.days[1].clone();
    let day = ExchangeDay::new(&date, scene.market.trades(&date, 1, 60)?)?;
    registry.open_day(open_day(&date)).await?;

    let (options, mut acknowledged) = (SubmitOptions { in_flight: 2, ..Default::default() }, 0);
    let submission = exchange.submit_trades(&date, day.chunks(10), &options, |_| {
        acknowledged += 1;
        module.set_fault("removed").expect("written");
    });
    let error = submission.await.expect_err("the module was removed");
    assert!(matches!(&error, ClientError::Setup(why) if why.contains("not sent")), "{error:?}");
    let request = GetDayRequest { date, ..Default::default() };
    let accepted = registry.reads().get_day(request).await?.day.unwrap_or_default().chunk_count;
    assert_eq!((acknowledged, accepted), (3, 3), "the chunks that were signed before the fault");
    assert_eq!(signers(&scene).await?, ["exchange/sh"; 3]);

    module.set_fault("")?;
    assert_eq!(day.settle_open(&registry, &exchange, 10).await?, 60);
    scene.ok(OFFICER, "audit").await.map(drop)
}
