#!/bin/sh
# usage: simulate.sh SIMULATOR SEEDS [FLAG...]
#
# Runs the seeds from 1 to SEEDS twice each, and requires equal digests. The short form of the test has an eighth of them, rounded up.
# The trace of a failed run is written beside the simulator.
simulator=$1
seeds=$2
shift 2
[ -z "${SHORT_TESTS+set}" ] || seeds=$(((seeds + 7) / 8))
exec "$simulator" sim --seeds "1..$seeds" --jobs 2 --twice --traces "$(dirname "$simulator")" "$@"
