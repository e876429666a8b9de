#!/usr/bin/env bash
# The body of action.yml. Downloads a release, and puts `quorarium` and a link named `etcd` on the PATH.
#
# The repository and the default release come from the action's own folder. Inside another composite action,
# `github.action_repository` and `github.action_ref` describe the outer action (actions/runner#2473).
set -euo pipefail

case "$RUNNER_OS-$RUNNER_ARCH" in
  Linux-X64) system=linux-x86_64 ;;
  Linux-ARM64) system=linux-arm64 ;;
  macOS-ARM64) system=macos-arm64 ;;
  *) echo "::error::this action does not support $RUNNER_OS on $RUNNER_ARCH" && exit 1 ;;
esac

tag=${TAG:-v$(sed -n 's/^version = "\(.*\)"$/\1/p' "$GITHUB_ACTION_PATH/Cargo.toml")}
if [[ $tag != v[0-9]* ]]; then
  echo "::error::'$tag' is not the tag of a release; set the input version" && exit 1
fi
# The runner unpacks an action into _actions/OWNER/REPOSITORY/REF. Otherwise the workflow has `uses: ./`.
repository=$GITHUB_REPOSITORY
if [[ $GITHUB_ACTION_PATH =~ /_actions/([^/]+/[^/]+)/ ]]; then
  repository=${BASH_REMATCH[1]}
fi

name=quorarium-${tag#v}-$system
cd "$(mktemp -d "$RUNNER_TEMP/quorarium.XXXXXX")"
for file in "$name.tar.gz" SHA256SUMS; do
  url=$GITHUB_SERVER_URL/$repository/releases/download/$tag/$file
  curl --fail --silent --show-error --location --retry 3 --output "$file" "$url" ||
    { echo "::error::cannot download $url" && exit 1; }
done
# A container may lack Perl's shasum, and macOS may lack sha256sum.
if command -v shasum > /dev/null; then check=(shasum -a 256 -c); else check=(sha256sum -c); fi
grep -F " $name.tar.gz" SHA256SUMS | "${check[@]}"
tar -xzf "$name.tar.gz"
ln -s quorarium "$name/etcd"

echo "$PWD/$name" >> "$GITHUB_PATH"
echo "etcd=$PWD/$name/etcd" >> "$GITHUB_OUTPUT"
# envtest does not search the PATH.
echo "TEST_ASSET_ETCD=$PWD/$name/etcd" >> "$GITHUB_ENV"
