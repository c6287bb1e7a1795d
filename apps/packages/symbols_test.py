#!/usr/bin/env python3
"""Checks that the installed library cannot clash with a user's names, and that it lacks none of its own code.

usage: symbols_test.py LIBRARY LOCKSTEP
"""
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LIBRARY, LOCKSTEP = (Path(path).resolve() for path in sys.argv[1:3])
RESERVED = {'lockstep', 'lockstep_internal'}
# The packages of etcd's .proto files.
GENERATED = {'authpb', 'etcdserverpb', 'leasepb', 'membershippb', 'mvccpb', 'v3electionpb', 'v3lockpb'}
# Our objects have copies of these libraries' templates and inline functions.
DEPENDENCIES = {'__gnu_cxx', '__pstl', 'absl', 'cxxopts', 'google', 'nlohmann', 'rc', 'std'}
# jemalloc looks for these two by name. protoc's tables are named after the path of their .proto file. The rest are the compiler's own,
# including the type information of function pointers.
GLOBAL_NAMES = re.compile(r'malloc_conf|malloc_message|\w+_2eproto\w*|DW\.ref\..*|__clang_call_terminate|_ZT[IS]P?(Do)?F\w+')


def symbols(*options: str) -> set[str]:
    listed = subprocess.check_output(['nm', '--extern-only', '--portability', *options, LIBRARY], text=True)
    return {line.split()[0] for line in listed.splitlines() if line and not line.endswith(':')}


def owner(symbol: str) -> str:
    """`lockstep_internal` if that namespace encloses the symbol. Otherwise the first part of its qualified name."""
    # After the Itanium ABI: an optional vtable, type information, thunk or guard, then local and nested scopes with their qualifiers.
    # `NH` begins a member function with an explicit object parameter.
    prefix = re.match(r'_Z(T[VTCISHW]P?|T[hv][n\d_]+_|G[VR])?(Z|NH?|K|R|O|V)*', symbol)
    if prefix is None:
        return symbol
    rest = symbol[prefix.end():]
    parts: list[str] = []
    while length := re.match(r'\d+', rest):
        end = length.end() + int(length[0])
        parts.append(rest[length.end():end])
        rest = rest[end:]
    if parts:
        return 'lockstep_internal' if 'lockstep_internal' in parts else parts[0]
    # The ABI abbreviates namespace std. Placement new and delete are part of the standard library too.
    return 'std' if re.match(r'S[tabsiod]|(nw|na|dl|da)\w*Pv', rest) else symbol


class SymbolsTest(unittest.TestCase):
    def test_every_symbol_of_ours_is_in_our_namespaces(self) -> None:
        names = {owner(symbol) for symbol in symbols('--defined-only')}
        self.assertEqual((RESERVED | GENERATED) - names, set())
        others = names - RESERVED - GENERATED - DEPENDENCIES
        self.assertEqual(sorted(name for name in others if not GLOBAL_NAMES.fullmatch(name)), [],
                         'open each of these as `namespace NAME::inline lockstep_internal {`')

    def test_no_library_is_missing(self) -> None:
        undefined = symbols('--undefined-only') - symbols('--defined-only')
        self.assertEqual(sorted(symbol for symbol in undefined if owner(symbol) in RESERVED | GENERATED), [],
                         'add their library to framework_parts in apps/packages/framework/meson.build')

    def test_no_new_project_is_named_like_a_namespace_of_the_library(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            for name in sorted(RESERVED | GENERATED):
                done = subprocess.run([LOCKSTEP, 'new', name], cwd=folder, capture_output=True, text=True, check=False)
                self.assertIn('has a namespace of that name', done.stderr, name)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
