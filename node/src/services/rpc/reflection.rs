//! gRPC reflection. It exposes only the public protos, and no registry data.

use tonic::service::Routes;
use tonic_reflection::server::{Builder, Error};

use crate::services::SERVICES;

/// Adds both versions of the reflection service, because many tools support only `v1alpha`.
pub(in crate::services) fn add_to(routes: Routes) -> Result<Routes, Error> {
    let routes = routes.add_service(described().build_v1()?);
    Ok(routes.add_service(described().build_v1alpha()?))
}

fn described() -> Builder<'static> {
    let described = Builder::configure()
        .register_encoded_file_descriptor_set(registry_proto::DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        // Without these descriptors, tools show a rejection's details as raw bytes.
        .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET)
        .with_service_name("grpc.health.v1.Health");
    SERVICES.iter().fold(described, |described, service| described.with_service_name(*service))
}
