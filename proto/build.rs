//! Compiles the protos without protoc, and saves their descriptors for reflection.

#[path = "build/methods.rs"]
mod methods;
#[path = "build/operations.rs"]
mod operations;

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::{env, fs};

use prost::Message as _;

/// The interface of the CCER registry. No node serves it, so reflection omits it.
const CCER_PROTO: &str = "ccer/v1/reductions.proto";

/// Only the build reads these files, so they get no Rust types, and reflection omits them.
const OPTION_PROTOS: [&str; 2] = ["storage/v1/operation.proto", "google/protobuf/descriptor.proto"];

const PROTOS: &[&str] = &[
    "registry/v1/account.proto",
    "registry/v1/auction.proto",
    "registry/v1/backup.proto",
    "registry/v1/carry_over.proto",
    "registry/v1/cash.proto",
    "registry/v1/cluster.proto",
    "registry/v1/compliance.proto",
    "registry/v1/compliance_file.proto",
    "registry/v1/consent.proto",
    "registry/v1/encumbrance.proto",
    "registry/v1/pledge_search.proto",
    "registry/v1/control.proto",
    "registry/v1/preview.proto",
    "registry/v1/roster.proto",
    "registry/v1/correction.proto",
    "registry/v1/emissions.proto",
    "registry/v1/event.proto",
    "registry/v1/green_finance.proto",
    "registry/v1/green_finance_terms.proto",
    "registry/v1/inclusive.proto",
    "registry/v1/instrument.proto",
    "registry/v1/loan.proto",
    "registry/v1/lock.proto",
    "registry/v1/offset.proto",
    "registry/v1/order.proto",
    "registry/v1/parameter.proto",
    "registry/v1/pledge.proto",
    "registry/v1/pre_trade.proto",
    "registry/v1/price.proto",
    "registry/v1/proof.proto",
    "registry/v1/publication.proto",
    "registry/v1/query.proto",
    "registry/v1/recovery.proto",
    "registry/v1/repo.proto",
    "registry/v1/settlement.proto",
    "registry/v1/signed.proto",
    "peer/v1/raft.proto",
    "storage/v1/log.proto",
    CCER_PROTO,
];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut compiler = protox::Compiler::new(["."])?;
    compiler.include_imports(true).include_source_info(true).open_files(PROTOS)?;
    let mut descriptors = compiler.file_descriptor_set();
    // Folders are not named here, because their times differ in every clone. The compiler's built-in
    // imports have no file.
    for file in descriptors.file.iter().filter(|file| Path::new(file.name()).exists()) {
        println!("cargo:rerun-if-changed={}", file.name());
    }
    descriptors.file.retain(|file| !OPTION_PROTOS.contains(&file.name()));
    for file in &mut descriptors.file {
        file.dependency.retain(|name| !OPTION_PROTOS.contains(&name.as_str()));
    }
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let mut served = descriptors.clone();
    served.file.retain(|file| file.name() != CCER_PROTO);
    // Drop the source locations whose path has an odd length. They locate parts of a declaration,
    // such as its name or its number. No tool needs them, and reflection would keep them in
    // memory.
    for source in served.file.iter_mut().filter_map(|file| file.source_code_info.as_mut()) {
        source.location.retain(|at| at.path.len() % 2 == 0 || at.leading_comments.is_some());
    }
    fs::write(out.join("descriptors.bin"), served.encode_to_vec())?;
    served.file.iter_mut().for_each(|file| file.source_code_info = None);
    fs::write(out.join("schema.bin"), served.encode_to_vec())?;
    let (tonic, services) = (tonic_prost_build::configure().service_generator(), Rc::default());
    let collector = methods::ServiceCollector { tonic, services: Rc::clone(&services) };
    prost_build::Config::new()
        .service_generator(Box::new(collector))
        // Code that displays messages looks up their descriptors by type name.
        .enable_type_names()
        // Decode `bytes` fields as slices of the receive buffer, without copying.
        .bytes(["."])
        // Boxed, because few commands have a signature and every command is moved often.
        .boxed(".storage.v1.LogCommand.signature")
        .compile_fds(descriptors)?;
    fs::write(out.join("methods.rs"), methods::generate(&services.borrow()))?;
    let declared = operations::generate(&compiler.descriptor_pool(), &services.borrow())?;
    fs::write(out.join("operations.rs"), declared)?;
    Ok(())
}
