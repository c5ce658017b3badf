//! Generates the module `methods`, which describes each RPC of `registry.v1` to the one unary call
//! of the client library and to the one dispatcher of the node.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use heck::ToSnakeCase as _;
use prost_build::{Method, Service, ServiceGenerator};

/// Runs tonic's generator, and collects the services of `registry.v1`.
pub(crate) struct ServiceCollector {
    pub(crate) tonic: Box<dyn ServiceGenerator>,
    pub(crate) services: Rc<RefCell<Vec<Service>>>,
}

impl ServiceGenerator for ServiceCollector {
    fn generate(&mut self, service: Service, output: &mut String) {
        if service.package == "registry.v1" {
            self.services.borrow_mut().push(service.clone());
        }
        self.tonic.generate(service, output);
    }

    fn finalize(&mut self, output: &mut String) {
        self.tonic.finalize(output);
    }

    fn finalize_package(&mut self, package: &str, output: &mut String) {
        self.tonic.finalize_package(package, output);
    }
}

/// Returns the source of the module `methods`.
pub(crate) fn generate(services: &[Service]) -> String {
    let methods = services.iter().flat_map(|service| &service.methods);
    let messages: BTreeSet<&String> = methods
        .filter(|method| is_unary(method))
        .flat_map(|method| [&method.input_type, &method.output_type])
        .collect();
    let encodings = messages.iter().map(|name| format!("crate::unary::wire_message!({name});\n"));
    let paths = services.iter().flat_map(|of| of.methods.iter().map(|method| path(of, method)));
    let paths = format!(
        "/// The path of every RPC.\npub const PATHS: &[&str] = &{:?};\n",
        paths.collect::<Vec<_>>()
    );
    encodings.chain(services.iter().map(generate_service)).chain([paths]).collect()
}

fn path(service: &Service, method: &Method) -> String {
    format!("/{}.{}/{}", service.package, service.proto_name, method.proto_name)
}

pub(crate) fn is_unary(method: &Method) -> bool {
    !method.client_streaming && !method.server_streaming
}

fn generate_service(service: &Service) -> String {
    let (name, module) = (&service.name, service.name.to_snake_case());
    let (mut constants, mut routes) = (String::new(), String::new());
    for method in &service.methods {
        let Method { name, input_type, output_type, .. } = method;
        let path = path(service, method);
        if is_unary(method) {
            constants += &format!(
                "pub const {name}: Method<registry::{input_type}, registry::{output_type}> =
                    Method::new({path:?});\n"
            );
        }
        let (kind, call) = match (method.client_streaming, method.server_streaming) {
            (false, false) => ("unary", format!("Ok(encoded(service.{name}(decoded(request)?)))")),
            (false, true) => ("server_streaming", format!("service.{name}(request)")),
            (true, true) => ("streaming", format!("service.{name}(request)")),
            (true, false) => panic!("{path}: add client streams to `Route` in src/dispatch.rs"),
        };
        routes += &format!("Route::{kind}({path:?}, &service, |service, request| {call}),\n");
    }
    format!(
        "pub mod {module} {{
            use crate::dispatch::{{Route, decoded, encoded}};
            use crate::registry;
            use crate::unary::Method;
            {constants}
            pub fn routes(service: impl registry::{module}_server::{name}) -> Vec<Route> {{
                let service = std::sync::Arc::new(service);
                vec![{routes}]
            }}
        }}\n"
    )
}
