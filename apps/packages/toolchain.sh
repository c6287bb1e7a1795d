#!/usr/bin/env bash
# usage: toolchain.sh PREFIX [TOOL...]
#
# Installs the tools that Lockstep needs from conda-forge, for a Linux whose own are too old. Put PREFIX/bin first in PATH afterwards.
# A TOOL is gcc, cmake or python; the default is all three. It needs micromamba, mamba or conda, and no root.
#
# This GCC compiles against the system's C library and its other libraries. Only libstdc++, libgcc_s and libatomic are its own. The programs
# that it links load those from PREFIX/lib, so copy that directory with a program, to the same path.
set -euo pipefail

usage() {
  echo "usage: $0 PREFIX [gcc|cmake|python...]" >&2
  exit 2
}

# install_packages ENVIRONMENT PACKAGE...: it first removes what an interrupted installation has left.
install_packages() {
  local installer
  installer=$(type -P micromamba || type -P mamba || type -P conda || echo "${MAMBA_EXE:-${CONDA_EXE-}}")
  if [ -z "$installer" ]; then
    echo "Put micromamba in PATH: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html" >&2
    exit 1
  fi
  rm -rf "$1"
  "$installer" create --yes --prefix "$1" --override-channels --channel conda-forge "${@:2}"
}

# Each function writes the program that stands for its tool last, so an interrupted installation starts again.
install_gcc() {
  [ ! -x "$prefix/bin/g++" ] || return 0
  local environment=$prefix/envs/gcc machine tools directory name
  machine=$(uname -m)
  install_packages "$environment" "gxx_impl_linux-${machine#x86_}=16"
  tools=$environment/bin/$machine-conda-linux-gnu
  directory=$(dirname "$("$tools-g++" -print-libgcc-file-name)")

  mkdir -p "$prefix/lib"
  for name in libstdc++.so.6 libgcc_s.so.1 libatomic.so.1; do
    "$tools-strip" --strip-debug -o "$prefix/lib/$name" "$environment/lib/$name"
  done
  # conda's specs would make each program prefer all libraries of the environment, and would break static programs.
  # These add Debian's directories for this architecture, and a run path for programs that use the shared runtime.
  rm -f "$directory/specs"
  {
    "$tools-g++" -dumpspecs
    printf '*multilib:\n.:../lib64:%s-linux-gnu ;\n\n' "$machine"
    printf '*link:\n+ %%{!static:%%{!static-pie:%%{!static-libgcc:-rpath %q}}}\n\n' "$prefix/lib"
  } >"$directory/specs.new"
  mv "$directory/specs.new" "$directory/specs"

  for name in cc gcc c++ g++; do
    printf '#!/bin/bash\nexec %q --sysroot=/ "$@"\n' "$tools-$name" >"$prefix/bin/$name"
    # ccache identifies a compiler by this time, so it must change only with the package.
    touch --reference="$directory/libstdc++.a" "$prefix/bin/$name"
    chmod +x "$prefix/bin/$name"
  done
}

install_cmake() {
  [ ! -x "$prefix/bin/cmake" ] || return 0
  local environment=$prefix/envs/cmake
  install_packages "$environment" cmake=4.4
  # CMake also searches its own prefix. A project must not find the libraries there, which would then hide the system's.
  rm -rf "$environment"/{include,lib/cmake,lib/pkgconfig} "$environment"/lib/*.{a,so}
  ln -sf "$environment"/bin/{ctest,cmake} "$prefix/bin"
}

install_python() {
  [ ! -x "$prefix/bin/python3.15" ] || return 0
  install_packages "$prefix/envs/python" python=3.15
  ln -sf "$prefix"/envs/python/bin/{python3,python3.15} "$prefix/bin"
}

[[ ${1-} == [!-]* ]] || usage
prefix=$(realpath -m "$1")
shift
[ $# -gt 0 ] || set -- gcc cmake python
for tool in "$@"; do
  [[ $tool =~ ^(gcc|cmake|python)$ ]] || usage
done
mkdir -p "$prefix/bin"
for tool in "$@"; do
  "install_$tool"
done
