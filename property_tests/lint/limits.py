"""Seeds vary every limit, because the code behind a limit that no simulated run reaches is untested.

A limit is a field of a struct that seeds draw, or a constant that fixed_limits.txt lists with its reason.
"""
import re
from collections.abc import Iterator, Sequence

from source import Finding, Source

# The simulator draws the fields of these structs in the files below.
DRAWN = {
    'core/node/tuning.h': ['Tuning'],
    'core/peer/options.h': ['Options'],
    'core/etcd/config.h': ['Tuning', 'StandbyLimits'],
    'core/etcd/limits.h': ['Limits'],
    'core/service/batch_limits.h': ['Limits'],
}
DRAWN_IN = ('sim/node/sizes/', 'sim/etcd/sizes/', 'sim/etcd/standby/standby_scenario.cc', 'sim/service/scenario/sizes.cc')

# A member derives the fields of these structs from its configuration and its tuning.
DERIVED = {
    'core/raft/progress.h': ['FlowLimits'],
    'core/replica/options.h': ['Options'],
    'core/rpc/server.h': ['ServerOptions'],
    'storage/sqlite/backend.h': ['BackendOptions'],
    'storage/wal/wal.h': ['Options'],
}
DERIVED_IN = ('core/node/server/options.cc',)

# The fields that seeds do not vary, each with the reason.
FIXED = {
    'quota_bytes_default': 'seeds draw the quota itself',
    'write_response_bytes': 'it decides the outcome of a log entry, so it belongs to a feature level',
    'message_bytes_max': 'a cluster cannot replicate an entry above it, so it is a limit of the protocol',
    'entry_bytes_max': 'the reference would have to know the size of an encoded entry; a unit test makes it small',
    'entry_memory_bytes_max': 'the reference would have to know the memory of an entry; a unit test makes it small',
    'one_way_patience': 'it only delays a warning',
    'output_bytes_max': 'the memory limit, which seeds draw, takes the same branch',
    'unfinished_bytes_max': 'the server raises it to twice the largest request',
    'handshake_timeout': 'simulated clients send their preface at once',
}

NUMERIC_FIELD = re.compile(r'^  (?:std::u?int\d+_t|std::size_t|base::Duration) (\w+)(?: =|\{|;)', re.MULTILINE)

FIXED_LIMITS = 'property_tests/lint/fixed_limits.txt'
CONSTANT = re.compile(r'constexpr (?:std::u?int\d+_t|std::size_t|int|unsigned|auto) (k\w+)(?: = |\{)([^;]*);')
LIMIT_NAME = re.compile(r'Max(?![a-z])|AtOnce|Per(?:Turn|Step|Tick|Timer|Flush|Read|Insert|Second)|Slice[A-Z]|Burst|Capacity')
BYTE_SIZE = re.compile(r'<< [123]0U')


def is_limit(name: str, value: str, code: str) -> bool:
    """Whether the name or the value is that of a limit, or the file compares a quantity with the constant."""
    comparison = rf' [<>]=? (?:[\w.()]+ [*+] )*{name}\b|\b{name} [<>]=? |size\(\) == {name}\b|std::min\b[^;\n]*\b{name}\b'
    statements = (line for line in code.split('\n') if name in line and 'ASSERT' not in line and 'static_assert' not in line)
    return bool(LIMIT_NAME.search(name) or BYTE_SIZE.search(value) or any(re.search(comparison, line) for line in statements))


def constant_limits(source: Source, files: dict[str, Source]) -> dict[str, int]:
    """The line of each constant of the product's code that may cut, batch or evict."""
    if not source.path.startswith(('core/', 'storage/')) or source.is_test or '/testing/' in source.path:
        return {}
    implementation = files.get(source.path.removesuffix('.h') + '.cc')
    code = source.code + (implementation.code if implementation else '')
    return {found[1]: source.line_of(found.start()) for found in CONSTANT.finditer(source.code) if is_limit(found[1], found[2], code)}


def listed_limits(text: str) -> dict[tuple[str, str], int]:
    """The line of each (path, name) in the list. Only indented lines name limits; the others are reasons."""
    rows = ((number, line.split()) for number, line in enumerate(text.split('\n'), 1) if line.startswith(' ') and line.strip())
    return {(words[0], name): number for number, words in rows for name in words[1:]}


def check_constants(sources: Sequence[Source]) -> Iterator[Finding]:
    files = {source.path: source for source in sources}
    if FIXED_LIMITS not in files:
        return
    listed = listed_limits(files[FIXED_LIMITS].text)
    found = {(source.path, name): line for source in sources for name, line in constant_limits(source, files).items()}
    for (path, name), line in found.items():
        if (path, name) not in listed:
            yield Finding(path, line, f'seeds do not vary {name}; make it a field that they draw, or give the reason in {FIXED_LIMITS}')
    for (path, name), line in listed.items():
        if (path, name) not in found:
            yield Finding(FIXED_LIMITS, line, f'{path} has no limit {name}; remove it from this list')


def fields_of(source: Source, struct: str) -> list[str]:
    found = re.search(rf'^struct {struct}\b[^;{{]*\{{(.*?)^\}};', source.text, re.DOTALL | re.MULTILINE)
    return NUMERIC_FIELD.findall(found.group(1)) if found else []


def check(sources: Sequence[Source]) -> Iterator[Finding]:
    yield from check_constants(sources)
    for structs, setters in ((DRAWN, DRAWN_IN), (DERIVED, DERIVED_IN)):
        code = ''.join(source.text for source in sources if source.path.startswith(setters) and not source.is_test)
        is_set = set(re.findall(r'&[\w:]+::(\w+)', code) + re.findall(r'\.(\w+) =\s', code))
        for source in sources:
            for struct in structs.get(source.path, []):
                fields = fields_of(source, struct)
                if not fields:
                    yield Finding(source.path, 1, f'has no struct {struct} with limits; update property_tests/lint/limits.py')
                for field in fields:
                    if field not in is_set and field not in FIXED:
                        yield Finding(source.path, 1, f'seeds do not vary {struct}::{field}; set it in {setters[0]}, '
                                      'or give the reason in property_tests/lint/limits.py')
