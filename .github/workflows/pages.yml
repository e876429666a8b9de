# Builds the site from main and deploys it to GitHub Pages. In the repository settings, the Pages source must be
# "GitHub Actions".
name: Pages

on:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: pages

jobs:
  build:
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
      # Link previews need the site's address.
      - uses: actions/configure-pages@v6
        id: pages
      - uses: actions/cache@v6
        with:
          # Cargo's folder also holds the tools that xtask installs.
          path: |
            ~/.cargo
            target
          key: pages-${{ hashFiles('Cargo.lock', 'rust-toolchain.toml', 'xtask/src/tools/*.rs') }}
          restore-keys: pages-
      - run: rustup toolchain install
      - run: cargo xtask dist site --url "$SITE_URL"
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
          QUORARIUM_PROJECT: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist

  deploy:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: deployment
