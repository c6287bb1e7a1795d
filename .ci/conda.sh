#!/bin/bash
# Builds with current compilers and libraries from conda-forge instead of Debian's.
#
# usage: .ci/conda.sh PREFIX                         create the environment in PREFIX, unless it is up to date
#        .ci/conda.sh PREFIX gcc|clang COMMAND...    also run COMMAND with that compiler and the environment's libraries
#
# example: .ci/conda.sh build-conda gcc meson setup build-gcc14
#          .ci/conda.sh build-conda gcc meson test -C build-gcc14
#
# Meson, Ninja, CMake, ccache and Python are the system's. The exit status is 77 if micromamba is needed and missing.
set -euo pipefail

# These compilers do not search /usr, so every library of the build is listed. libprotobuf brings the Abseil that it was built with.
packages=(gxx_linux-64=14 clangxx=18 libprotobuf=7.35 pkg-config
  libsqlite libnghttp2 openssl libxcrypt nlohmann_json jemalloc cxxopts yaml cpp-expected xxhash zlib rapidcheck doctest)

usage() {
  echo "usage: $0 PREFIX [gcc|clang COMMAND...]" >&2
  exit 2
}
[ $# -eq 1 ] || [ $# -ge 3 ] || usage
prefix=$(realpath -m "$1")
tools=$prefix/bin/x86_64-conda-linux-gnu
case ${2-gcc} in
  gcc) cc=$tools-gcc cxx=$tools-g++ ;;
  clang) cc=$prefix/bin/clang cxx=$prefix/bin/clang++ ;;
  *) usage ;;
esac

# The stamp is written last, so an interrupted installation is resumed.
stamp=$prefix/lockstep-packages.txt
if [ ! -f "$stamp" ] || [ "$(cat "$stamp")" != "${packages[*]}" ]; then
  if ! command -v micromamba >/dev/null; then
    echo "micromamba is not in PATH. Install it to build with conda-forge's GCC, Clang and protobuf." >&2
    exit 77
  fi
  if [ "$(uname -sm)" != "Linux x86_64" ]; then
    echo "The conda-forge environment is defined only for Linux on x86-64." >&2
    exit 77
  fi
  action=create
  [ ! -d "$prefix/conda-meta" ] || action=install
  micromamba "$action" --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "${packages[@]}" >&2
  echo "${packages[*]}" >"$stamp"
fi
[ $# -gt 1 ] || exit 0
shift 2

launcher=
if command -v ccache >/dev/null; then
  launcher="ccache "
fi
export CC=$launcher$cc CXX=$launcher$cxx AR=$tools-ar
export PATH=$prefix/bin:$PATH
# pkg-config.bin is the program without conda's wrapper, which would add the system's modules. The caller's PKG_CONFIG_PATH still applies.
export PKG_CONFIG=$prefix/bin/pkg-config.bin PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig:$prefix/share/pkgconfig
export CMAKE_PREFIX_PATH=$prefix${CMAKE_PREFIX_PATH:+:$CMAKE_PREFIX_PATH}
# The compilers read these two themselves, so they also apply to a script that calls $CXX without flags.
export CPLUS_INCLUDE_PATH=$prefix/include LIBRARY_PATH=$prefix/lib
# An rpath rather than LD_LIBRARY_PATH, which would make the system's programs load these libraries too.
export LDFLAGS="-L$prefix/lib -Wl,-rpath,$prefix/lib -Wl,-rpath-link,$prefix/lib${LDFLAGS:+ $LDFLAGS}"
exec "$@"
