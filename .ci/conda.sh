#!/bin/bash
# Runs a command with conda-forge's compilers and libraries instead of the system's. ./run and ./test use the environment in build-conda
# where they cannot get the libraries from apt.
#
# usage: .ci/conda.sh PREFIX                         create the environment in PREFIX, unless it is up to date
#        .ci/conda.sh PREFIX gcc|clang COMMAND...    also run COMMAND with that compiler and the environment's libraries
#
# example: .ci/conda.sh build-conda gcc meson setup build-current
#          .ci/conda.sh build-conda gcc meson test -C build-current
#
# The exit status is 77 if the environment cannot be created because micromamba is missing.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
. "$root/.ci/prepare.sh"

usage() {
  echo "usage: $0 PREFIX [gcc|clang COMMAND...]" >&2
  exit 2
}
[ $# -eq 1 ] || [ $# -ge 3 ] || usage
prefix=$(realpath -m "$1")
case ${2-gcc} in
  gcc) cc=gcc cxx=g++ more=() ;;
  clang) cc=clang cxx=clang++ more=(clangxx=22) ;;
  *) usage ;;
esac

if ! create_conda_environment "$prefix" "${more[@]}" >&2; then
  [ -n "$(conda_installer)" ] || exit 77
  exit 1
fi
[ $# -gt 1 ] || exit 0
shift 2

activate_conda_environment "$prefix"
export CC="ccache $prefix/bin/$cc" CXX="ccache $prefix/bin/$cxx"
exec "$@"
