//! A certificate of the right authority is worth nothing once it is revoked, nor before its node
//! is admitted.

use std::fs;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::wait::eventually;
use registry_pki as pki;
use registry_proto::peer::raft_service_client::RaftServiceClient;
use registry_proto::peer::{
    AppendRequest, CosignRequest, LeaderId, ReadIndexRequest, Vote, VoteRequest,
};
use registry_proto::registry::WatchEventsRequest;
use registry_proto::registry::event_service_client::EventServiceClient;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Identity};
use tonic::{Code, Request, Status};

use super::{ANYBODY, BANK, DEADLINE, Scene};

const MINUTE: Duration = Duration::from_secs(60);

/// With files of the certificates' folder, and without the library, which would connect anew.
pub(super) async fn connect(
    scene: &Scene,
    (address, name): (&str, &str),
    [authority, holder]: [&str; 2],
) -> anyhow::Result<Channel> {
    let read = |file: &str| fs::read(scene.cluster.plan().pki_dir().join(file));
    let identity =
        Identity::from_pem(read(&format!("{holder}.pem"))?, read(&format!("{holder}.key"))?);
    let tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(read(authority)?));
    let tls = tls.domain_name(name).identity(identity);
    Ok(Channel::from_shared(format!("https://{address}"))?.tls_config(tls)?.connect().await?)
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_revoked_ends_within_a_minute_with_its_open_streams() -> anyhow::Result<()> {
    let scene = Scene::start("proofs-revoked").await?;
    let (dir, node) = (scene.cluster.plan().pki_dir(), scene.cluster.endpoint(21)?);
    let dir = dir.display();
    let mut streams = Vec::new();
    for user in ["users/registry-officer-2", "users/registry-officer-1"] {
        let channel = connect(&scene, (&node, "carbon-registry"), ["client-ca.pem", user]).await?;
        let watched =
            EventServiceClient::new(channel).watch_events(WatchEventsRequest::default()).await;
        streams.push(watched?.into_inner());
    }
    // A renewal that is half done, at the node of the streams, keeps no revocation waiting.
    let of_node = |name| scene.cluster.plan().pki_dir().join("nodes/wh-1").join(name);
    fs::copy(of_node("peer.key"), of_node("client.key"))?;
    for holder in ["registry --name officer-2", "bank --name 102"] {
        scene.ok(ANYBODY, &format!("pki revoke --dir {dir} --role {holder}")).await?;
    }
    let ended = async { while let Ok(Some(_)) = streams[0].message().await {} };
    tokio::time::timeout(MINUTE, ended).await.context("the stream of who is revoked goes on")?;
    let is_refused = || async {
        let ended = scene.run(BANK, "pledge verify --pledge 1 --timeout 5").await?;
        Ok((ended.code != Some(0)).then_some(ended.said))
    };
    let told = eventually("the bank to be refused", MINUTE, is_refused).await?;
    assert!(told.contains("revoked"), "{told}");
    scene.deposits(1).await?;
    let last = scene.cluster.registry()?.reads().get_journal(Default::default()).await?.event_count;
    while streams[1].message().await?.context("another's stream has ended")?.through_event < last {}
    scene.ok(ANYBODY, &format!("pki renew --dir {dir} --role bank --name 102 --new-key")).await?;
    scene.ok(BANK, "pledge verify --pledge 1").await?;

    // A node that was taken over gets no more of the log.
    let leader = scene.cluster.leader().await?.node_id;
    let taken = if leader == 13 { 12 } else { 13 };
    let name = &scene.cluster.config(taken)?.node.name;
    scene.ok(ANYBODY, &format!("pki revoke --dir {dir} --role node --name {name}")).await?;
    let is_cut_off = || async {
        let alarms = scene.cluster.leader().await?.alarm_list;
        Ok(alarms
            .iter()
            .any(|it| it.code == "MEMBER_UNREACHABLE" && it.text.contains(name))
            .then_some(()))
    };
    scene.cluster.with_logs(eventually("the node to be cut off", MINUTE, is_cut_off).await)?;
    scene.deposits(1).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_was_never_admitted_neither_leads_nor_reads() -> anyhow::Result<()> {
    const STRANGER: u64 = 99;
    let scene = Scene::start("proofs-stranger").await?;
    pki::issue_node(&scene.cluster.plan().pki_dir(), STRANGER, "sh-9")?;
    let term = scene.cluster.leader().await?.term;
    let vote = |committed| {
        Some(Vote {
            leader_id: Some(LeaderId { term: term + 1_000, node_id: STRANGER }),
            committed,
        })
    };
    for id in scene.cluster.node_ids() {
        let config = scene.cluster.config(id)?;
        let (address, name) =
            (config.node.peer_listen.to_string(), format!("node-{id}.carbon-registry"));
        let channel =
            connect(&scene, (&address, &name), ["peer-ca.pem", "nodes/sh-9/peer"]).await?;
        let cluster_id = config.cluster_id.clone();
        let mut node =
            RaftServiceClient::with_interceptor(channel, move |mut request: Request<()>| {
                let all = [
                    ("cluster-id", cluster_id.as_str()),
                    ("node-id", "99"),
                    ("recovery-epoch", "0"),
                    ("peer-protocol", "1-1"),
                ];
                for (key, value) in all {
                    request
                        .metadata_mut()
                        .insert(key, value.parse().map_err(|_| Status::internal(key))?);
                }
                let process = tonic::metadata::MetadataValue::from_bytes(&[9; 16]);
                request.metadata_mut().insert_bin("incarnation-bin", process);
                Ok(request)
            });
        // Also after the node has asked the others about it.
        for _ in 0..3 {
            let refusals = [
                node.append(AppendRequest { vote: vote(true), ..Default::default() }).await.err(),
                node.vote(VoteRequest { vote: vote(false), ..Default::default() }).await.err(),
                node.cosign(CosignRequest::default()).await.err(),
                node.read_index(ReadIndexRequest::default()).await.err(),
            ];
            for refused in refusals {
                let refused = refused.context("a stranger was heard")?;
                let is_so = refused.code() == Code::PermissionDenied
                    && refused.message().contains("node 99");
                assert!(is_so, "{refused:?}");
            }
            scene.deposits(1).await?;
        }
    }
    scene.cluster.agreed_state(DEADLINE).await?;
    assert!(scene.cluster.leader().await?.term < term + 1_000);
    Ok(())
}
