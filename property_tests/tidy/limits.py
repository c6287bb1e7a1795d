"""Seeds vary every tuning limit, because the code behind a limit that no simulated run reaches is untested."""
import re
from collections.abc import Iterator, Sequence

from source import Finding, Source

# The simulator draws the fields of these structs in the files below.
DRAWN = {
    'core/node/tuning.h': ['Tuning'],
    'core/peer/options.h': ['Options'],
    'core/etcd/config.h': ['Tuning', 'StandbyLimits'],
    'core/etcd/limits.h': ['Limits'],
}
DRAWN_IN = ('sim/node/sizes/', 'sim/etcd/sizes/', 'sim/etcd/standby/standby_scenario.cc')

# A member derives the fields of these structs from its configuration and its tuning.
DERIVED = {
    'core/raft/progress.h': ['FlowLimits'],
    'core/replica/replica.h': ['Options'],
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
    'one_way_patience': 'it only delays a warning',
    'output_bytes_max': 'the memory limit, which seeds draw, takes the same branch',
    'unfinished_bytes_max': 'the server raises it to twice the largest request',
    'handshake_timeout': 'simulated clients send their preface at once',
}

NUMERIC_FIELD = re.compile(r'^  (?:std::u?int\d+_t|std::size_t|base::Duration) (\w+)(?: =|\{|;)', re.MULTILINE)


def fields_of(source: Source, struct: str) -> list[str]:
    found = re.search(rf'^struct {struct}\b[^;{{]*\{{(.*?)^\}};', source.text, re.DOTALL | re.MULTILINE)
    return NUMERIC_FIELD.findall(found.group(1)) if found else []


def check(sources: Sequence[Source]) -> Iterator[Finding]:
    for structs, setters in ((DRAWN, DRAWN_IN), (DERIVED, DERIVED_IN)):
        code = ''.join(source.text for source in sources if source.path.startswith(setters) and not source.is_test)
        is_set = set(re.findall(r'&[\w:]+::(\w+)', code) + re.findall(r'\.(\w+) =\s', code))
        for source in sources:
            for struct in structs.get(source.path, []):
                fields = fields_of(source, struct)
                if not fields:
                    yield Finding(source.path, 1, f'has no struct {struct} with limits; update property_tests/tidy/limits.py')
                for field in fields:
                    if field not in is_set and field not in FIXED:
                        yield Finding(source.path, 1, f'seeds do not vary {struct}::{field}; set it in {setters[0]}, '
                                      'or give the reason in property_tests/tidy/limits.py')
