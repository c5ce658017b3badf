//! Links the allocator settings into the binary. They cannot go in `.cargo/config.toml`, because
//! `cargo install` does not read the repository's copy of that file.

fn main() {
    const SETTINGS: &str = "src/memory.c";
    println!("cargo:rerun-if-changed={SETTINGS}");
    for object in cc::Build::new().file(SETTINGS).compile_intermediates() {
        println!("cargo:rustc-link-arg-bins={}", object.display());
    }
}
