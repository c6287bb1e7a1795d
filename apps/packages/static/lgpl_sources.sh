#!/usr/bin/env bash
# usage: lgpl_sources.sh DIRECTORY
#
# Writes DIRECTORY/lgpl-sources-MACHINE.tar with Debian's source packages of this machine's glibc and libxcrypt. The static programs contain
# both, and their licence requires that those who distribute the programs offer these sources too. It leaves apt's own lists alone.
set -euo pipefail
archive=$(realpath "${1:?usage: $0 DIRECTORY}")/lgpl-sources-$(uname -m).tar
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/parts" "$work/lgpl-sources"

# The sources come from the same archives as the machine's Debian packages.
apt-get indextargets --format 'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(REPO_URI) $(RELEASE) main' \
  'Origin: Debian' 'Identifier: Packages' | sort -u >"$work/sources.list"
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/parts" -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work" -o APT::Sandbox::User="$(id -un)")
"${apt[@]}" update

sources=($(dpkg-query --show --showformat='${source:Package}=${source:Version}\n' libc6-dev libcrypt-dev | sort -u))
if ! (cd "$work/lgpl-sources" && "${apt[@]}" source --download-only --only-source "${sources[@]}"); then
  echo "Debian's archive no longer has ${sources[*]}. Run apt-get upgrade, and build the release again." >&2
  exit 1
fi
tar -C "$work" -cf "$archive" lgpl-sources
