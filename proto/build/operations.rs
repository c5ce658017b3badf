//! Generates code from the declarations of the operations in `storage/v1/log.proto`.
//!
//! The access rules and the owners are ordinary items. Handlers, decoders and client methods belong
//! to other crates, so a generated macro passes their rows to a macro of that crate.

use std::collections::BTreeMap;

use heck::{ToSnakeCase as _, ToUpperCamelCase as _};
use prost_build::{Method, Service};
use protox::prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, Kind, ReflectMessage,
};

use crate::methods::is_unary;

/// The Rust library has hand-written methods for these RPCs.
const OWN_CLIENT_METHODS: [&str; 4] = ["MoveNode", "SettleDay", "SettleTrade", "VerifyPledge"];
/// The reads of these services go to the leader or to one node, so `ReadClient` does not get them.
const OWN_READS: [&str; 5] =
    ["BackupService", "ClusterService", "PreviewService", "ProofService", "RecoveryService"];

type Result<T> = std::result::Result<T, String>;

/// A field of `LogCommand`, with its options and its RPC.
struct Operation<'a> {
    field: FieldDescriptor,
    options: DynamicMessage,
    callers: Vec<String>,
    rpc: Option<(&'a Service, &'a Method)>,
}

impl<'a> Operation<'a> {
    fn read(field: FieldDescriptor, services: &'a [Service]) -> Result<Self> {
        let extension = field.parent_pool().get_extension_by_name("storage.v1.operation");
        let options = field.options().get_extension(&extension.ok_or("no options")?).into_owned();
        let options = options.as_message().ok_or("the options are no message")?.clone();
        let mut operation = Self { field, options, callers: Vec::new(), rpc: None };
        operation.callers = operation.read_callers().ok_or("an unknown caller")?;
        if !operation.callers.is_empty() {
            let name = operation.text("rpc").unwrap_or_else(|| operation.variant());
            let rpc = rpcs(services).find(|(_, method)| method.proto_name == name);
            operation.rpc = Some(rpc.ok_or(format!("no service has the RPC {name}"))?);
        }
        Ok(operation)
    }

    fn read_callers(&self) -> Option<Vec<String>> {
        let kind = self.options.descriptor().get_field_by_name("by")?.kind();
        let (names, numbers) = (kind.as_enum()?, self.options.get_field_by_name("by")?);
        let values = numbers.as_list()?.iter().map(|it| names.get_value(it.as_enum_number()?));
        values.map(|value| Some(value?.name().to_owned())).collect()
    }

    fn has(&self, option: &str) -> bool {
        self.options.has_field_by_name(option)
    }

    fn text(&self, option: &str) -> Option<String> {
        let text = self.options.get_field_by_name(option)?.as_str()?.to_owned();
        (!text.is_empty()).then_some(text)
    }

    fn variant(&self) -> String {
        self.field.name().to_upper_camel_case()
    }

    /// Returns the operation's arm in the function `owner`.
    fn owner(&self) -> Result<String> {
        let variant = self.variant();
        let limited: Vec<_> =
            self.callers.iter().filter_map(|it| it.strip_suffix("_OWN")).collect();
        let (role, path) = match (&limited[..], self.text("owner")) {
            ([role], Some(path)) => (role.to_upper_camel_case(), path),
            ([], None) => return Ok(String::new()),
            (_, None) if self.has("own_handler") => return Ok(String::new()),
            _ => return Err(format!("{variant} needs both an owner and one caller with _OWN")),
        };
        let id = match path.split_once('.') {
            Some((outer, inner)) => format!("it.{outer}.as_ref().map_or(0, |it| it.{inner})"),
            None if self.is_text(&path) => format!("&it.{path}"),
            None => format!("it.{path}"),
        };
        Ok(format!("Command::{variant}(it) => Some(Owner::{role}({id})),\n"))
    }

    fn is_text(&self, field: &str) -> bool {
        let field = self.field.kind().as_message().and_then(|it| it.get_field_by_name(field));
        field.is_some_and(|it| it.kind() == Kind::String)
    }
}

/// Returns the source that `src/access/mod.rs` includes.
pub(crate) fn generate(pool: &DescriptorPool, services: &[Service]) -> Result<String> {
    let fields = commands(pool, "storage.v1.LogCommand")?.into_iter();
    let operations: Vec<_> =
        fields.map(|it| Operation::read(it, services)).collect::<Result<_>>()?;
    let controlled = commands(pool, "registry.v1.ControlledCommand")?;
    Ok([
        access(&operations)?,
        decoders(&operations, &controlled),
        handlers(&operations),
        client_methods(&operations, services),
    ]
    .concat())
}

fn commands(pool: &DescriptorPool, message: &str) -> Result<Vec<FieldDescriptor>> {
    let message = pool.get_message_by_name(message).ok_or(format!("{message} is missing"))?;
    Ok(message.fields().filter(|it| it.containing_oneof().is_some()).collect())
}

fn rpcs(services: &[Service]) -> impl Iterator<Item = (&Service, &Method)> {
    services.iter().flat_map(|service| service.methods.iter().map(move |method| (service, method)))
}

fn access(operations: &[Operation<'_>]) -> Result<String> {
    let (mut rules, mut owners, mut tags, mut long) = <(String, String, String, Vec<_>)>::default();
    for operation in operations {
        let pattern = format!("Command::{}(_)", operation.variant());
        if let Some((service, method)) = operation.rpc {
            let rpc = format!("{}.{}/{}", service.package, service.proto_name, method.proto_name);
            rules += &format!("client({rpc:?}, &[{}]),\n", operation.callers.join(", "));
        }
        owners += &operation.owner()?;
        tags += &format!("{pattern} => {},\n", operation.field.number());
        long.extend(operation.has("takes_long").then_some(pattern));
    }
    let long = long.join(" | ");
    Ok(format!(
        "/// The access rule of each operation that a client can call.
        pub const WRITES: &[Rule] = &[{rules}];

        impl Command {{
            /// Returns the participant for whom a caller with the scope `Own` must act.
            pub fn owner(&self) -> Option<Owner<'_>> {{ match self {{ {owners} _ => None }} }}
            /// Returns the command's field number in `LogCommand`.
            pub fn tag(&self) -> u32 {{ match self {{ {tags} }} }}
            /// Returns whether the command takes so long that it must not share a thread.
            pub fn takes_long(&self) -> bool {{ matches!(self, {long}) }}
        }}\n"
    ))
}

/// Returns a macro that passes the rows of one key to the caller's macro.
fn rows_macro(name: &str, comment: &str, rows: &BTreeMap<String, String>) -> String {
    let arm = |(key, rows)| format!("({key}, $with:ident) => {{ $with! {{ {rows} }} }};\n");
    let arms: String = rows.iter().map(arm).collect();
    format!("/// {comment}\n#[macro_export]\nmacro_rules! {name} {{ {arms} }}\n")
}

fn decoders(operations: &[Operation<'_>], controlled: &[FieldDescriptor]) -> String {
    let row = |field: &FieldDescriptor, kind| {
        let (number, name) = (field.number(), field.name());
        format!("{number} {}: {name} {kind};\n", name.to_upper_camel_case())
    };
    let logged = operations.iter().map(|operation| match operation.rpc {
        None => row(&operation.field, "by_leader"),
        Some(_) if operation.has("own_hash") => row(&operation.field, "own_hash"),
        Some(_) => row(&operation.field, "plain"),
    });
    let rows = BTreeMap::from([
        ("logged".to_owned(), logged.collect()),
        ("controlled".to_owned(), controlled.iter().map(|field| row(field, "")).collect()),
    ]);
    rows_macro("commands", "Lists the `logged` or the `controlled` commands.", &rows)
}

fn handlers(operations: &[Operation<'_>]) -> String {
    let mut rows = BTreeMap::<String, String>::new();
    for operation in operations.iter().filter(|it| !it.has("own_handler")) {
        let Some((service, method)) = operation.rpc.filter(|it| is_unary(it.1)) else { continue };
        let Method { name, input_type, output_type, .. } = method;
        let row = format!("{name}: {}({input_type}) -> {output_type};\n", operation.variant());
        *rows.entry(service.name.to_snake_case()).or_default() += &row;
    }
    rows_macro("plain_writes", "Lists the writes of a service that need no own handler.", &rows)
}

fn client_methods(operations: &[Operation<'_>], services: &[Service]) -> String {
    let mut rows = BTreeMap::<String, String>::new();
    for (service, method) in rpcs(services) {
        let Method { name, proto_name, input_type, output_type, comments, .. } = method;
        if !is_unary(method) || OWN_CLIENT_METHODS.contains(&proto_name.as_str()) {
            continue;
        }
        let module = service.name.to_snake_case();
        let is_it = |it: &&Operation<'_>| it.rpc.is_some_and(|rpc| std::ptr::eq(rpc.1, method));
        let (keys, signature) = match operations.iter().find(is_it) {
            None if OWN_READS.contains(&service.name.as_str()) => continue,
            None => (vec!["reads".to_owned()], String::new()),
            Some(write) => {
                let roles = write.callers.iter().map(|it| it.replace("_OWN", "").to_lowercase());
                let signature = write.has("signed").then(|| format!(", signed as {proto_name}"));
                (roles.chain([module.clone()]).collect(), signature.unwrap_or_default())
            }
        };
        let comment = comments.leading.iter().map(|it| it.trim()).collect::<Vec<_>>().join("\n");
        let row = format!(
            "#[doc = {comment:?}] {module}::{name}({input_type}) -> {output_type}{signature};\n"
        );
        keys.into_iter().for_each(|key| *rows.entry(key).or_default() += &row);
    }
    rows_macro("calls", "Lists the `reads`, or the writes of a role or of a service.", &rows)
}
