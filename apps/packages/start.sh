#!/bin/sh
# Runs the program that has this script's name, with the shared libraries from the tarball.
here=$(dirname "$(readlink -f "$0")")/..
LD_LIBRARY_PATH=$here/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
export LD_LIBRARY_PATH
exec "$here/lib/programs/$(basename "$0")" "$@"
