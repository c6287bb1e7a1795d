#!/usr/bin/env bash
# usage: apps/packages/arm64.sh [--test]
#
# Cross-builds lockstepd and lockstep for arm64 in build-arm64/, on Debian 12 for x86-64. The arm64 libraries are unpacked there, not installed.
# --test also runs the unit tests of core/ and storage/ under qemu-user, and compares both programs with those in build/.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root"
. .ci/prepare.sh
case "$*" in
  '' | --test) ;;
  *) echo 'usage: apps/packages/arm64.sh [--test]' >&2; exit 2 ;;
esac
require_packages $(debian_packages build) g++-aarch64-linux-gnu qemu-user mmdebstrap

build=$root/build-arm64
sysroot=$build/sysroot
if [ ! -f "$build/cross.ini" ]; then
  libraries=libc6-dev,libstdc++6
  for name in $(debian_packages build); do
    if [[ $name == *-dev && $name != dpkg-dev ]]; then libraries+=,$name; fi
  done
  rm -rf "$sysroot"
  quietly "$build/sysroot.log" mmdebstrap --variant=extract --architectures=arm64 --include="$libraries" bookworm "$sysroot"
  # Absolute links would lead out of the directory.
  find "$sysroot" -type l -lname '/*' -exec sh -c 'ln -sfnr "$0$(readlink "$1")" "$1"' "$sysroot" {} \;
  cat >"$build/cross.ini" <<INI
[binaries]
cpp = ['ccache', 'aarch64-linux-gnu-g++', '--sysroot=$sysroot']
ar = 'aarch64-linux-gnu-ar'
strip = 'aarch64-linux-gnu-strip'
pkgconfig = 'pkg-config'
exe_wrapper = ['qemu-aarch64', '-L', '$sysroot']

[properties]
sys_root = '$sysroot'
pkg_config_libdir = ['$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig', '$sysroot/usr/share/pkgconfig']

[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
INI
fi
programs=(apps/lockstepd/lockstepd apps/lockstep/lockstep)
[ -f "$build/build.ninja" ] || quietly "$build/setup.log" meson setup --cross-file "$build/cross.ini" "$build"
quietly "$build/build.log" ninja -j "$BUILD_JOBS" -C "$build" "${programs[@]}"
printf 'build-arm64/%s\n' "${programs[@]}"
[ "$*" = --test ] || exit 0

configure build ''
quietly "$root/build/build.log" ninja -j "$BUILD_JOBS" -C build "${programs[@]}"
exec build/python apps/packages/arm64_test.py "$root/build" "$build"
