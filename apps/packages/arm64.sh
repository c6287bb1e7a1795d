#!/usr/bin/env bash
# usage: apps/packages/arm64.sh [--test]
#
# Cross-builds lockstepd and lockstep for arm64 in build-arm64/, on Debian 12 for x86-64. The arm64 libraries are unpacked there, not installed.
# The compiler comes from conda-forge, so micromamba, mamba or conda must be in PATH.
# --test also runs the unit tests of core/ and storage/ under qemu-user, and compares both programs with those in build/.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root"
. .ci/prepare.sh
case "$*" in
  '' | --test) ;;
  *) echo 'usage: apps/packages/arm64.sh [--test]' >&2; exit 2 ;;
esac
LOCKSTEP_PACKAGES=apt set_up build
require_packages binutils-aarch64-linux-gnu qemu-user mmdebstrap

build=$root/build-arm64
sysroot=$build/sysroot
if [ ! -f "$build/cross.ini" ]; then
  installer=$(conda_installer)
  [ -n "$installer" ] || { echo "Put micromamba, mamba or conda in PATH, which installs GCC 16 for arm64." >&2; exit 1; }
  rm -rf "$build/gcc"
  run_conda_installer "$installer" create "$build/gcc" gxx_impl_linux-aarch64=16
  compiler=$build/gcc/bin/aarch64-conda-linux-gnu-g++
  rm -f "$(dirname "$("$compiler" -print-libgcc-file-name)")/specs"  # it would add a run path on this machine

  libraries=libstdc++6
  for name in $(debian_packages build); do
    if [[ $name == *-dev && $name != dpkg-dev ]]; then libraries+=,$name; fi
  done
  rm -rf "$sysroot"
  quietly "$build/sysroot.log" mmdebstrap --variant=extract --architectures=arm64 --include="$libraries" bookworm "$sysroot"
  # Absolute links would lead out of the directory.
  find "$sysroot" -type l -lname '/*' -exec sh -c 'ln -sfnr "$0$(readlink "$1")" "$1"' "$sysroot" {} \;
  # Debian's libstdc++ is too old for this compiler's code.
  for name in libstdc++.so.6 libgcc_s.so.1; do
    find "$sysroot" -name $name -exec cp --remove-destination "$("$compiler" -print-file-name=$name)" {} \;
  done
  cat >"$build/cross.ini" <<INI
[binaries]
cpp = ['ccache', '$compiler', '--sysroot=$sysroot', '-B$sysroot/usr/lib/aarch64-linux-gnu',
  '-idirafter$sysroot/usr/include/aarch64-linux-gnu', '-Wl,-rpath-link,$sysroot/lib/aarch64-linux-gnu:$sysroot/usr/lib/aarch64-linux-gnu']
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
