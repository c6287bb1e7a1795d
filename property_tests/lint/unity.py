"""What stands in unnamed namespaces has a name of its own: several files are compiled as one (docs/decisions/0007-unity-builds.md).

Types and constants that clash are a compile error as soon as their files meet, which a new file elsewhere may bring about. Two
functions may be overloads of each other by accident, and a call then takes the neighbour's without a word.

No two headers define the same type either. Until they meet in one unit, the linker mixes up their functions without an error.
"""
import os
import re

from arrows import house_of
from source import Finding

UNNAMED = re.compile(r'^namespace \{\n(.*?)^\}  // namespace$', re.DOTALL | re.MULTILINE)
# All begin in the first column. Tests register themselves, and assertions declare nothing.
TYPE = re.compile(r'^(?:struct|class|enum class) (\w+)', re.MULTILINE)
CONSTANT = re.compile(r'^(?:constexpr|const) [^=({\[\n]*\b(k[A-Z]\w*)', re.MULTILINE)
FUNCTION = re.compile(r'^(?!TEST_CASE|PROPERTY|static_assert|using|struct|class|return)[A-Za-z_][\w:<>,&*\s]*?[\s&*>](?!k[A-Z])(\w+)\(', re.MULTILINE)
PROGRAM = re.compile(r'^int main\(', re.MULTILINE)
NAMESPACE = re.compile(r'namespace ([\w:]+)')
DEFINITION = re.compile(r'(?:struct|class|enum class) (\w+)(?: final)?(?: :.*)? \{')
# Folders that are compiled with the files of another, beyond those that house_of() knows.
LIBRARIES = {'apps/lockstep/': 'apps/lockstep', 'apps/lib/hosting/directory/': 'apps/lib/hosting/settings',
             'core/service/engine/': 'lockstep', 'sim/node/': 'sim/node',
             'sim/oracles/': 'sim', 'sim/plan/': 'sim', 'sim/report/': 'sim'}


def library_of(path):
    return next((library for folder, library in LIBRARIES.items() if path.startswith(folder)), house_of(os.path.dirname(path)))


def check_headers(sources):
    homes = {}  # (namespace, name): the first header that defines it
    for source in (source for source in sources if source.is_header):
        namespace = ''
        for number, line in enumerate(source.code.splitlines(), 1):
            if opened := NAMESPACE.match(line):
                namespace = opened[1]
            elif defined := DEFINITION.match(line):
                home = homes.setdefault((namespace, defined[1]), source.path)
                if home != source.path:
                    yield Finding(source.path, number, f'{home} defines {defined[1]} too: rename one of them')


def check(sources):
    yield from check_headers(sources)
    homes = {}  # (library, is it a test, name): the first file that has it
    for source in sources:
        if not source.path.endswith('.cc') or PROGRAM.search(source.text):
            continue  # a program is compiled by itself
        for unnamed in UNNAMED.finditer(source.text):
            for declared in (match for kind in (TYPE, CONSTANT, FUNCTION) for match in kind.finditer(unnamed.group(1))):
                name = declared.group(1)
                home = homes.setdefault((library_of(source.path), source.is_test, name), source.path)
                if home != source.path:
                    line = source.text.count('\n', 0, unnamed.start(1) + declared.start(1)) + 1
                    yield Finding(source.path, line, f'{name} stands in an unnamed namespace of {home} as well: one of them needs another name')
