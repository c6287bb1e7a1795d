#!/usr/bin/env bash
# usage: .ci/release.sh [TAG]
#
# Builds the Debian packages, the tarball and the container image for this machine's architecture, and puts them in build/release with their
# checksums, and with the sources that must accompany the tarball. The image needs root.
# With TAG it first checks that the tag names the version, and that the files are those of a commit.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"
. .ci/prepare.sh

tag=${1-}
if [ -n "$tag" ] && [ "$tag" != "v$(cat VERSION)" ]; then
  echo "The tag is $tag, but the file VERSION says $(cat VERSION). Change that file, or tag the commit as v$(cat VERSION)." >&2
  exit 2
fi
require_packages buildah ca-certificates git
LOCKSTEP_PACKAGES=apt set_up build
if [ -n "$tag" ] && [[ ! $(apps/packages/commit.py) =~ ^[0-9a-f]+$ ]]; then
  echo "The commit of this tree is $(apps/packages/commit.py). Build a release in a clone without uncommitted changes." >&2
  exit 2
fi

configure build ''
rm -rf build/release build/image
quietly "$root/build/build.log" ninja -j "$BUILD_JOBS" -C build packages image
mkdir build/release
cp build/packages/* build/image/*.oci.tar build/release
apps/packages/static/lgpl_sources.sh build/release
cd build/release
sums=$(sha256sum -- *)
echo "$sums" | tee SHA256SUMS
