#!/usr/bin/env bash
# Prints the command of Clang 22 with the libstdc++ of GCC 16. By itself, Clang would use that of the distribution's GCC.
#
# example: CXX="ccache $(.ci/clang.sh)" meson setup build-llvm
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
PATH=$root/build-toolchain/bin:$PATH

gcc_directory=$(dirname "$(realpath "$(g++ -print-libgcc-file-name)")")
# The system's libstdc++ may be too old for the programs, so they get the path of GCC's. Clang must not object to it where it only compiles.
runtime=$(dirname "$(realpath "$(g++ -print-file-name=libstdc++.so.6)")")
echo "clang++-22 --gcc-install-dir=$gcc_directory -Wl,-rpath,$runtime -Qunused-arguments"
