# Creates a release for a pushed vVERSION tag. It attaches the site archive, and the CLI with the web app built in for
# Linux, macOS and Windows, both as an archive and as a Python wheel.
#
# A manual run builds the same files and publishes nothing. Start one before you push a tag: a failure on one system stops
# the release for all.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  site:
    runs-on: ubuntu-latest
    outputs:
      version: ${{ steps.version.outputs.version }}
    steps:
      - uses: actions/checkout@v7
      - name: Compare the tag with the version in Cargo.toml
        id: version
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)
          if [ "$GITHUB_EVENT_NAME" = push ] && [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error file=Cargo.toml::the tag is $GITHUB_REF_NAME, but the version is $version"
            exit 1
          fi
          echo "version=$version" >> "$GITHUB_OUTPUT"
      - run: rustup toolchain install
      - run: cargo xtask dist site
        env:
          QUORARIUM_PROJECT: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-artifact@v7
        with:
          name: site
          path: target/dist/quorarium-${{ steps.version.outputs.version }}-site.tar.gz
          if-no-files-found: error

  command:
    needs: site
    strategy:
      fail-fast: false
      matrix:
        include:
          # Building on Debian 12 lets the CLI run on systems with an older C library than the runner's.
          - { system: linux-x86_64, runner: ubuntu-latest, container: "debian:12" }
          - { system: linux-arm64, runner: ubuntu-24.04-arm, container: "debian:12" }
          - { system: macos-arm64, runner: macos-latest }
          - { system: windows-x86_64, runner: windows-latest }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    env:
      SITE: quorarium-${{ needs.site.outputs.version }}-site.tar.gz
      NAME: quorarium-${{ needs.site.outputs.version }}-${{ matrix.system }}
    steps:
      - name: Install a C compiler, pipx and rustup in the container
        if: matrix.container
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends build-essential ca-certificates curl pipx
          curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs |
            sh -s -- -y --no-modify-path --default-toolchain none
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: site
          path: target/dist
      - run: rustup toolchain install
      - name: Build the CLI with the web app built in, and its wheel
        run: |
          export QUORARIUM_SITE="$GITHUB_WORKSPACE/target/dist/$SITE"
          pipx run --spec maturin==1.17.3 maturin build --release --out .
          target/release/quorarium --help
      - name: Create the archive
        run: |
          mkdir "$NAME"
          cp README.md LICENSE "$NAME"
          generate() {
            mkdir -p "$(dirname "$NAME/share/$1")"
            target/release/quorarium "${@:2}" > "$NAME/share/$1"
          }
          generate man/man1/quorarium.1 man
          generate bash-completion/completions/quorarium completions bash
          generate zsh/site-functions/_quorarium completions zsh
          generate fish/vendor_completions.d/quorarium.fish completions fish
          if [ "$RUNNER_OS" = Windows ]; then
            cp target/release/quorarium.exe "$NAME"
            7z a "$NAME.zip" "$NAME"
          else
            cp target/release/quorarium "$NAME"
            tar -czf "$NAME.tar.gz" "$NAME"
          fi
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.system }}
          path: |
            ${{ env.NAME }}.*
            quorarium-*.whl
          if-no-files-found: error

  publish:
    needs: [site, command]
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: assets
          merge-multiple: true
      - name: Create the release
        working-directory: assets
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum quorarium-* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes SHA256SUMS quorarium-*
