#!/usr/bin/env bash
# usage: .ci/attach.sh TAG DIRECTORY...
#
# Attaches the files that release.sh has put in these directories to the GitHub release TAG, with one list of checksums for all of them.
# If that release does not exist, it creates a draft, which a maintainer publishes. It needs GitHub's program gh.
set -euo pipefail
if [ $# -lt 2 ]; then
  echo "usage: $0 TAG DIRECTORY..." >&2
  exit 2
fi
tag=$1
shift
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

files=()
for directory in "$@"; do
  (cd "$directory" && sha256sum --check --quiet SHA256SUMS)
  cat "$directory/SHA256SUMS" >>"$work/SHA256SUMS"
  while read -r _ name; do
    files+=("$directory/$name")
  done <"$directory/SHA256SUMS"
done

gh release view "$tag" >/dev/null 2>&1 || gh release create "$tag" --draft --verify-tag --title "Lockstep ${tag#v}" --notes ''
gh release upload "$tag" --clobber "${files[@]}" "$work/SHA256SUMS"
