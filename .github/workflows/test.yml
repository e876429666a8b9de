# Lints the repository and runs the tests on Debian 12: the short tier for each push to main and each pull request, and
# the long tier every night or on request.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: test-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

env:
  CARGO_INCREMENTAL: 0
  CARGO_PROFILE_DEV_CODEGEN_UNITS: 2
  CARGO_TERM_COLOR: always
  DEBIAN_FRONTEND: noninteractive
  TIER: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'long' || 'short' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 360 || 120 }}
    container:
      image: debian:12
      # Chromium needs more than the 64 MB of shared memory that a container has by default.
      options: --shm-size=1g
    steps:
      - name: Install system packages
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends \
            build-essential ca-certificates curl git libatomic1 pkg-config zstd
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: tests/package.json
          package-manager-cache: false
      - name: Let git read the checkout, which belongs to a user outside the container
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v6
        with:
          # Cargo's folder also holds the tools that xtask installs.
          path: |
            ~/.cargo
            target
          key: test-${{ env.TIER }}-${{ hashFiles('Cargo.lock', 'rust-toolchain.toml', 'xtask/src/tools/*.rs') }}
          restore-keys: test-${{ env.TIER }}-
      - name: Install Rust
        run: |
          curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs |
            sh -s -- -y --no-modify-path --default-toolchain none
          ~/.cargo/bin/rustup toolchain install
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
      - run: cargo xtask lint
      - run: cargo xtask test
        if: env.TIER == 'short'
      - name: Run the long tier
        if: env.TIER == 'long'
        run: |
          apt-get install --yes --no-install-recommends valgrind
          cargo xtask test --long
      - name: Keep the traces of failed browser tests
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: traces
          path: target/test-results
          if-no-files-found: ignore
