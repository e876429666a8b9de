//! Implements `Show` of `etcd::proto::text` for a logged request and for every message in it.
//!
//! Go prints fields in the order of the `.proto` file. It omits a zero, except in a proto2 message or a oneof.

use heck::{ToSnakeCase as _, ToUpperCamelCase as _};
use prost_reflect::{
    Cardinality, DescriptorPool, FieldDescriptor, Kind, MessageDescriptor, OneofDescriptor,
};

use crate::structs::declared_fields;
use crate::{names, reachable, tables};

pub fn implementations(pool: &DescriptorPool) -> String {
    let inner = |field: &FieldDescriptor| field.kind().as_message().cloned();
    let messages = reachable(pool, &["etcdserverpb.InternalRaftRequest"], inner);
    let imports = "use super::*;\nuse crate::proto::text::{Fields, Show};\n".to_owned();
    std::iter::once(imports).chain(messages.iter().map(implementation)).collect()
}

fn implementation(message: &MessageDescriptor) -> String {
    let body: String = declared_fields(message).iter().filter_map(statement).collect();
    let out = if body.is_empty() { "_" } else { "out" };
    let (module, name) = (module(message), message.name().to_upper_camel_case());
    format!(
        "\nimpl Show for {module}::{name} {{ fn show(&self, {out}: &mut Fields) {{ {body} }} }}\n"
    )
}

fn module(message: &MessageDescriptor) -> &'static str {
    names::module(&message.parent_file()).expect("a logged message has a struct")
}

/// The first member of a oneof has the statement for all members.
fn statement(field: &FieldDescriptor) -> Option<String> {
    match field.containing_oneof() {
        Some(oneof) => (oneof.fields().next()? == *field).then(|| members(&oneof)),
        None => Some(plain(field) + "\n"),
    }
}

fn plain(field: &FieldDescriptor) -> String {
    let (labels, place) = (labels(field), format!("self.{}", names::rust(field.full_name())));
    let borrow = if is_copy(field) { "" } else { "&" };
    match (field.kind(), field.cardinality()) {
        (Kind::Message(_), Cardinality::Repeated) => format!("out.list({labels}, &{place});"),
        (Kind::Bytes, Cardinality::Repeated) => format!("out.texts({labels}, &{place});"),
        (Kind::Message(_), _) => format!("out.option({labels}, {place}.as_ref());"),
        (Kind::Enum(kind), _) => {
            format!("out.choice({labels}, {place}, &{:?});", tables::value_names(&kind))
        }
        (_, Cardinality::Required) => {
            format!("out.always_{}({labels}, {borrow}{place});", method(field))
        }
        _ if field.supports_presence() => {
            format!("if let Some(value) = &{place} {{ {}; }}", present(field))
        }
        _ => format!("out.{}({labels}, {borrow}{place});", method(field)),
    }
}

fn members(oneof: &OneofDescriptor) -> String {
    let (parent, name) = (oneof.parent_message(), names::rust(oneof.full_name()));
    let (inner_module, kind) = (parent.name().to_snake_case(), name.to_upper_camel_case());
    let arm = |field: FieldDescriptor| {
        let variant = names::rust(field.full_name()).to_upper_camel_case();
        format!("Some({kind}::{variant}(value)) => {},\n", present(&field))
    };
    let arms: String = oneof.fields().map(arm).collect();
    let import = format!("use {}::{inner_module}::{kind};", module(parent));
    format!("{import} match &self.{name} {{ {arms} None => {{}} }}\n")
}

/// Shows the reference `value`, even if it is zero.
fn present(field: &FieldDescriptor) -> String {
    let (labels, copy) = (labels(field), if is_copy(field) { "*" } else { "" });
    match field.kind() {
        Kind::Message(_) => format!("out.message({labels}, value)"),
        _ => format!("out.always_{}({labels}, {copy}value)", method(field)),
    }
}

/// The method of `Fields` for a scalar.
fn method(field: &FieldDescriptor) -> &'static str {
    match field.kind() {
        Kind::Bool => "flag",
        Kind::Bytes | Kind::String => "bytes",
        _ => "number",
    }
}

fn is_copy(field: &FieldDescriptor) -> bool {
    method(field) != "bytes"
}

/// The Rust name, and the name in the `.proto` file if that differs.
fn labels(field: &FieldDescriptor) -> String {
    match (names::rust(field.full_name()), field.name()) {
        (rust, proto) if rust == proto => format!("{rust:?}"),
        both => format!("{both:?}"),
    }
}
