# Runs all suites, and tests and packs every target. For a tag, it also drafts a release. The logic is in packaging/.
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
  suites:
    uses: ./.github/workflows/suites.yml

  build:
    runs-on: ${{ matrix.runner }}
    # The programs would need the glibc of the runner. packaging/install relies on that of Debian 12.
    container: ${{ contains(matrix.target, 'linux') && 'rust:1.95.0-bookworm' || '' }}
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu}
          - {runner: ubuntu-24.04, target: x86_64-unknown-linux-musl}
          - {runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu}
          - {runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl}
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
      - if: runner.os == 'Linux'
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update && apt-get install -y musl-tools pipx
      - name: Install Rust, with the targets of the helpers
        run: >-
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
          --target "$TARGET,x86_64-unknown-linux-musl,aarch64-unknown-linux-musl"
      - run: packaging/test
      - run: packaging/build packages "$TARGET"
      - run: packaging/wheel packages "$TARGET"
      - run: pipx run --spec packages/*.whl kitchen version
      - if: ${{ !endsWith(matrix.target, 'musl') }}
        name: Install the archive as the action does
        run: |
          mkdir releases && cp -R packages "releases/v$(packaging/version)"
          packaging/install installed "file://$(cygpath -m "$PWD" 2>/dev/null || pwd)/releases"
      - uses: actions/upload-artifact@v4
        with: {name: "packages-${{ matrix.target }}", path: "packages/banquet*"}

  publish:
    needs: [suites, build]
    runs-on: ubuntu-24.04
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
        run: |
          awk '/^## / { section++ } section == 1' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md packages/*
