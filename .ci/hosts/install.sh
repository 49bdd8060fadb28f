# shellcheck shell=bash
# Functions of .ci/run that install a compiler for other systems, on a machine where rustup cannot download.
: "${tools:?}"

rustlib=$tools/hosts/rust/lib/rustlib

# This is enough for clippy.
install_cross_libraries() {
    # The standard library for macOS is not packaged for 1.95.
    [ -d "$rustlib/x86_64-pc-windows-msvc" ] || micromamba create -qy -p "$tools/hosts/rust" -c conda-forge --no-deps \
        {rust,rust-src,rust-std-{x86_64-unknown-linux-gnu,x86_64-pc-windows-msvc,aarch64-apple-darwin}}=1.96.0 >/dev/null
    install_python_packages ziglang ziglang==0.15.2
    ln -sfn "$tools"/ziglang/lib/python3*/site-packages/ziglang "$tools/hosts/zig"
}

install_cross_compiler() {
    install_cross_libraries
    install_musl_target x86_64 amd64
    install_musl_target aarch64 arm64
}

# usage: install_standard_library TARGET. Builds it from its source, because conda-forge does not have it.
install_standard_library() (
    local libraries=$rustlib/$1/lib programs=$tools/hosts/rust/bin work
    [ ! -d "$libraries" ] || return 0
    work=$(mktemp -d)
    trap 'rm -r "$work"' EXIT
    cd "$work" || return
    cargo init -q --lib --vcs none --name empty
    # Link-time optimisation needs the bitcode, which rustup's libraries have too.
    env RUSTC="$programs/rustc" RUSTC_BOOTSTRAP=1 RUSTFLAGS=-Cembed-bitcode=yes CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_LINKER=cc \
        "$programs/cargo" build -q --release --target "$1" --target-dir target -Zbuild-std=std,panic_unwind,test
    mkdir libraries
    cp "target/$1"/release/deps/*.r{lib,meta} libraries
    mkdir -p "${libraries%/*}" && mv libraries "$libraries"
)

install_windows_library() {
    local target=x86_64-pc-windows-gnu name
    install_standard_library "$target"
    for name in rsbegin rsend; do
        RUSTC_BOOTSTRAP=1 "$tools/hosts/rust/bin/rustc" --target "$target" --emit=obj \
            -o "$rustlib/$target/lib/$name.o" "$rustlib/src/rust/library/rtstartup/$name.rs"
    done
}

# A stand-in for `rustup target add PROCESSOR-unknown-linux-musl`, with the same files: the standard library,
# musl, the start files and LLVM's libunwind.
# usage: install_musl_target PROCESSOR DEBIAN_ARCHITECTURE
install_musl_target() (
    local files=$rustlib/$1-unknown-linux-musl/lib/self-contained debian=$tools/hosts/musl-$2 work source
    local zig=$tools/hosts/zig/zig unwind=$rustlib/src/rust/src/llvm-project/libunwind
    [ ! -d "$files" ] || return 0
    install_standard_library "$1-unknown-linux-musl"
    # Cargo has compiled this crate to unwind, like all others.
    rm -f "${files%/*}"/libpanic_abort-*
    RUSTC_BOOTSTRAP=1 "$tools/hosts/rust/bin/rustc" --target "$1-unknown-linux-musl" --edition 2024 -O -Cpanic=abort \
        --crate-type rlib --crate-name panic_abort --out-dir "${files%/*}" "$rustlib/src/rust/library/panic_abort/src/lib.rs"
    unpack_debian_packages "$debian" bookworm "$2" musl-dev libgcc-12-dev
    work=$(mktemp -d)
    trap 'rm -r "$work"' EXIT
    cd "$work" || return
    for source in "$unwind"/src/{libunwind.cpp,UnwindLevel1*.c,UnwindRegisters*.S}; do
        "$zig" cc -target "$1-linux-musl" -c -w -O2 -fPIC -fno-exceptions -fno-rtti -funwind-tables \
            -D_LIBUNWIND_IS_NATIVE_ONLY -I "$unwind/include" "$source" -o "${source##*/}.o"
    done
    mkdir files
    "$zig" ar rcs files/libunwind.a ./*.o
    cp "$debian/usr/lib/$1-linux-musl"/{*.o,libc.a} "$debian"/usr/lib/gcc/*/12/crt{begin,end}{,S}.o files
    mv files "$files"
)
