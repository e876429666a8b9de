#!/usr/bin/env bash
# The body of action.yml. Downloads the release TAG of GH_REPO, and puts `quorarium` and a link named `etcd` on the PATH.
set -euo pipefail

case "$RUNNER_OS-$RUNNER_ARCH" in
  Linux-X64) system=linux-x86_64 ;;
  Linux-ARM64) system=linux-arm64 ;;
  macOS-ARM64) system=macos-arm64 ;;
  *) echo "::error::this action does not support $RUNNER_OS on $RUNNER_ARCH" && exit 1 ;;
esac
if [[ $TAG != v[0-9]* ]]; then
  echo "::error::'$TAG' is not the tag of a release; set the input version" && exit 1
fi

name=quorarium-${TAG#v}-$system
cd "$(mktemp -d "$RUNNER_TEMP/quorarium.XXXXXX")"
gh release download "$TAG" --pattern "$name.tar.gz" --pattern SHA256SUMS
grep -F " $name.tar.gz" SHA256SUMS | shasum -a 256 -c
tar -xzf "$name.tar.gz"
ln -s quorarium "$name/etcd"

echo "$PWD/$name" >> "$GITHUB_PATH"
echo "etcd=$PWD/$name/etcd" >> "$GITHUB_OUTPUT"
# envtest does not search the PATH.
echo "TEST_ASSET_ETCD=$PWD/$name/etcd" >> "$GITHUB_ENV"
