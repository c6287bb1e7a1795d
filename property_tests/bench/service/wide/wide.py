#!/usr/bin/python3
"""Compares each path of a service with a baseline from the same run, and prints a Markdown table. Run it on a quiet machine.

usage: wide.py BUILD_DIR [scans] [releases] [dumps] [cold] [json] [clients] [outboxes] [cursors]

A figure is the CPU time of the whole process, with the kernel's time and with deferred writes. `cursors` needs redis-server.
"""
import sys

GROUPS = 'scans', 'releases', 'dumps', 'cold', 'json', 'clients', 'outboxes', 'cursors'


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1].startswith('-') or set(sys.argv[2:]) - set(GROUPS):
        sys.exit(__doc__)
    from property_tests.bench.service.wide import calls, tables  # They need the build directory.

    functions = tables.scans, tables.releases, tables.dumps, tables.cold, calls.json_calls, calls.clients, calls.outboxes, calls.cursors
    print('| path | µs | baseline | its µs | ratio |\n| --- | --- | --- | --- | --- |')
    for name in sys.argv[2:] or GROUPS:
        functions[GROUPS.index(name)]()


if __name__ == '__main__':
    main()
