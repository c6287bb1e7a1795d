#!/bin/sh
# usage: needs.sh PROGRAM COMMAND...
#
# Runs COMMAND if PROGRAM is installed. Otherwise the test counts as skipped (exit code 77).
if [ ! -x "$1" ]; then
  echo "SKIP: $1 is not installed"
  exit 77
fi
shift
exec "$@"
