# Tests and packs every target. For a tag, it also drafts a release. The logic is in packaging/.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  helpers:
    runs-on: ubuntu-22.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - run: sudo apt-get update && sudo apt-get install -y gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target aarch64-unknown-linux-gnu
      - run: packaging/helper helpers
      - uses: actions/upload-artifact@v4
        with: {name: helpers, path: helpers}

  build:
    needs: helpers
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-22.04, target: x86_64-unknown-linux-gnu}
          - {runner: ubuntu-22.04, target: x86_64-unknown-linux-musl}
          - {runner: ubuntu-22.04-arm, target: aarch64-unknown-linux-gnu}
          - {runner: ubuntu-22.04-arm, target: aarch64-unknown-linux-musl}
          - {runner: macos-15, target: aarch64-apple-darwin}
          - {runner: macos-15-intel, target: x86_64-apple-darwin}
          - {runner: windows-2022, target: x86_64-pc-windows-msvc}
    env:
      TARGET: ${{ matrix.target }}
      # The program then needs no Visual C++ runtime.
      CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_RUSTFLAGS: -Ctarget-feature=+crt-static
      CC_aarch64_unknown_linux_musl: musl-gcc
    steps:
      - run: git config --global core.autocrlf false && git config --global core.longpaths true
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: {name: helpers, path: target/helpers}
      - if: endsWith(matrix.target, 'musl')
        run: sudo apt-get update && sudo apt-get install -y musl-tools
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target "$TARGET"
      - run: packaging/test
      - run: HELPERS=target/helpers packaging/build packages "$TARGET"
      - if: ${{ !endsWith(matrix.target, 'musl') }}
        name: Install the archive as the action does
        run: |
          mkdir releases && cp -R packages "releases/v$(packaging/version)"
          packaging/install installed "file://$(cygpath -m "$PWD" 2>/dev/null || pwd)/releases"
      - uses: actions/upload-artifact@v4
        with: {name: "packages-${{ matrix.target }}", path: "packages/banquet*"}

  publish:
    needs: build
    runs-on: ubuntu-22.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: {pattern: "packages-*", path: packages, merge-multiple: true}
      - run: packaging/collect packages "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - if: github.ref_type == 'tag'
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md packages/*
