//! The program as it is installed.

use std::process::{Command, Output};

fn run(arguments: &[&str], environment: &[(&str, &str)]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_registry-node"))
        .args(arguments)
        .envs(environment.iter().copied())
        .output()
        .expect("it runs")
}

/// They were lost once where the program was built elsewhere than in this repository.
#[test]
fn the_allocator_has_the_settings_that_the_figures_were_measured_with() {
    let told = run(&["--version"], &[("MALLOC_CONF", "confirm_conf:true")]);
    let told = String::from_utf8_lossy(&told.stderr).into_owned();
    let settings = include_str!("../src/memory.c").split('"').nth(1).expect("a text");
    assert!(settings.contains("dirty_decay_ms") && told.contains(settings), "{told}");
}

#[test]
fn a_node_that_is_not_there_is_not_healthy() {
    let deploy = "../deploy/shanghai/sh-1.toml";
    // The socket stays bound without listening, so no other test can listen on its port.
    let silent = tokio::net::TcpSocket::new_v4().expect("a socket");
    silent.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    let address = silent.local_addr().expect("bound").to_string();
    let asked =
        run(&["health", "--config", deploy], &[("REGISTRY__NODE__METRICS_LISTEN", &address)]);
    let told = String::from_utf8_lossy(&asked.stderr).into_owned();
    assert!(asked.status.code() == Some(1) && told.contains("does not respond"), "{told}");
    let asked = run(&["health", "--config", deploy], &[]);
    let told = String::from_utf8_lossy(&asked.stderr).into_owned();
    assert!(asked.status.code() == Some(2) && told.contains("node.metrics_listen"), "{told}");
}
