#!/usr/bin/python3
"""Who may include whom: the folder table of docs/architecture.md, and which outside library belongs to which folder.

usage: arrows.py ROOT [FOLDER...]

Prints which folders include which, and how often, as the code has it today; of the folders that begin so, or of all.
"""
import collections
import sys

from source import Finding, read_tree

# A folder and the folders it may include, besides itself. Arrows are transitive.
TABLE = {
    'core/base': [],
    'core/api': [],
    'io': ['core/base'],
    'io/tls': ['io', 'core/base'],
    'io/real': ['io', 'io/tls', 'core/base'],
    'io/sim': ['io', 'io/tls', 'core/base'],
    'io/recording': ['io', 'core/base'],
    'core/raft': ['core/base'],
    'storage/wal': ['io', 'core/base'],
    'storage/sqlite': ['io', 'core/base'],
    'storage/mvcc': ['storage/sqlite', 'core/base', 'core/api'],
    'storage/bbolt': ['core/base'],
    'core/replica': ['core/raft', 'storage/wal', 'io'],
    'core/rpc': ['io', 'core/base'],
    'core/peer': ['core/replica', 'core/rpc'],
    'core/node': ['core/api', 'core/peer', 'storage/sqlite'],
    'core/node/state': ['core/node'],
    'core/node/request': ['core/node/state'],
    'core/node/forwarding': ['core/node/request'],
    'core/node/gateway': ['core/node/request'],
    'core/node/metrics': ['core/node/request'],
    'core/node/tracing': ['core/node/request'],
    'core/node/ui': ['core/node/request'],
    'core/node/debug': ['core/node/metrics'],
    'core/node/cluster': ['core/node/forwarding'],
    'core/node/discovery': ['core/node'],
    'core/node/backup': ['core/node'],
    'core/node/jwt': ['core/node'],
    'core/node/redaction': ['core/node'],
    'core/node/restore': ['core/node/backup'],
    'core/node/maintenance': ['core/node/forwarding', 'core/node/backup'],
    'core/node/lineage': ['core/node/forwarding'],
    'core/node/log': ['core/node/cluster', 'core/node/maintenance', 'core/node/lineage'],
    'core/node/restart': ['core/node/forwarding'],
    'core/node/repair': ['core/node/cluster', 'core/node/lineage', 'core/node/maintenance'],
    'core/node/server': ['core/node/cluster', 'core/node/debug', 'core/node/discovery', 'core/node/gateway', 'core/node/maintenance',
                         'core/node/lineage', 'core/node/repair', 'core/node/restart', 'core/node/restore', 'core/node/tracing',
                         'core/node/jwt', 'core/node/redaction', 'core/node/ui', 'core/node/log'],
    'core/archive': ['core/node/server'],
    'lockstep': ['core/api', 'core/base'],
    'core/service/engine': ['lockstep'],
    'core/service': ['core/node/server', 'core/service/engine'],
    'core/service/client': ['core/service'],
    'core/service/reflection': ['core/service'],
    'core/service/inspect': ['core/service'],
    'core/service/crash': ['core/service'],
    'core/service/evolution': ['core/service/inspect'],
    'core/service/state': ['core/service/crash', 'core/service/evolution'],
    'core/service/backup': ['core/service/state'],
    'core/service/long': ['core/service/state'],
    'core/service/request': ['core/service/long'],
    'core/service/leader': ['core/service/request'],
    'core/service/recovery': ['core/service/leader'],
    'core/service/ui': ['core/service/request', 'core/service/inspect'],
    'core/service/local': ['core/service/client', 'core/service/request'],
    'core/service/server': ['core/service/backup', 'core/service/leader', 'core/service/local', 'core/service/recovery',
                            'core/service/reflection', 'core/service/ui'],
    'core/service/testing': ['core/service/server', 'core/service/client', 'io/sim'],
    'core/etcd': ['core/node/server', 'storage/mvcc', 'storage/bbolt'],
    # The rooms of core/etcd. What the log makes, then what one member keeps of its own; no service includes another.
    'core/etcd/state': ['core/etcd'],
    'core/etcd/request': ['core/etcd/state'],
    'core/etcd/auth': ['core/etcd/request'],
    'core/etcd/kv': ['core/etcd/request'],
    'core/etcd/gateway': ['core/etcd/request'],
    'core/etcd/metrics': ['core/etcd/request'],
    'core/etcd/debug': ['core/etcd/metrics'],
    'core/etcd/tracing': ['core/etcd/request'],
    'core/etcd/watch': ['core/etcd/request'],
    'core/etcd/lock': ['core/etcd/request'],
    'core/etcd/lease': ['core/etcd/request'],
    'core/etcd/cluster': ['core/etcd/request'],
    'core/etcd/discovery': ['core/etcd'],
    'core/etcd/backup': ['core/etcd/state'],
    'core/etcd/restore': ['core/etcd/backup'],
    'core/etcd/import': ['core/etcd/auth', 'core/etcd/restore'],
    'core/etcd/maintenance': ['core/etcd/request', 'core/etcd/backup'],
    'core/etcd/standby': ['core/etcd/maintenance', 'core/etcd/restore'],
    'core/etcd/ui': ['core/etcd/standby', 'core/etcd/gateway', 'core/etcd/metrics', 'core/etcd/tracing', 'core/etcd/watch'],
    'core/etcd/server': ['core/etcd/ui', 'core/etcd/auth', 'core/etcd/gateway', 'core/etcd/metrics', 'core/etcd/debug', 'core/etcd/tracing', 'core/etcd/kv', 'core/etcd/watch', 'core/etcd/lock',
                         'core/etcd/lease', 'core/etcd/cluster', 'core/etcd/maintenance', 'core/etcd/import', 'core/etcd/discovery'],
    'core/etcd/redaction': ['core/etcd'],
    'core/etcd/testing': ['core/etcd/server', 'io/sim'],
    'sim': ['core/base', 'core/raft', 'core/replica', 'core/rpc', 'core/peer',
            'storage/wal', 'storage/sqlite', 'io', 'io/sim'],
    'sim/node': ['sim', 'core/archive', 'io/recording'],
    'sim/service/model': ['sim/node', 'core/service/server', 'core/service/client'],
    'sim/service': ['sim/service/model'],
    'sim/etcd': ['sim/node', 'core/etcd/server', 'storage/mvcc'],
    'sim/etcd/model': ['sim/etcd'],
    'sim/etcd/kv': ['sim/etcd/model'],
    'sim/etcd/watch': ['sim/etcd/kv'],
    'sim/etcd/lease': ['sim/etcd/kv'],
    'sim/etcd/auth': ['sim/etcd/lease'],
    'sim/etcd/backup': ['sim/etcd/kv'],
    'sim/etcd/checks': ['sim/etcd/lease'],
    'sim/etcd/quota': ['sim/etcd/lease'],
    'sim/etcd/metrics': ['sim/etcd/kv'],
    'sim/etcd/spans': ['sim/etcd/kv'],
    'sim/etcd/state': ['sim/etcd/kv', 'core/etcd/testing'],
    'sim/etcd/history': ['sim/etcd/kv'],
    'sim/etcd/application': ['sim/etcd/kv'],
    'sim/etcd/discovery': ['sim/etcd/application'],
    'sim/etcd/import': ['sim/etcd'],
    'sim/etcd/standby': ['sim/etcd/history'],
    'sim/etcd/disaster': ['sim/etcd'],
    'sim/etcd/scenario': ['sim/etcd/watch', 'sim/etcd/auth', 'sim/etcd/backup', 'sim/etcd/checks', 'sim/etcd/quota', 'sim/etcd/metrics', 'sim/etcd/spans', 'sim/etcd/application', 'io/recording',
                          'core/etcd/redaction'],
    'apps/lib/hosting/settings/dns': ['io/real', 'core/node/server'],
    'apps/lib/hosting/settings': ['apps/lib/hosting/settings/dns'],
    'apps/lib/flight': ['apps/lib/hosting/settings', 'io/recording'],
    'apps/lib/hosting/directory': ['apps/lib/hosting/settings'],
    'apps/lib/hosting/recording': ['apps/lib/flight'],
    'apps/lib/hosting/daemon/process': ['apps/lib/flight'],
    'apps/lib/hosting/replay': ['apps/lib/hosting/recording', 'apps/lib/runs'],  # of apps/lib/runs, only the command table and the child's stderr
    'apps/lib/flight/incident': ['apps/lib/hosting/replay', 'sim/node'],
    'apps/lib/hosting/daemon/handlers': ['apps/lib/flight', 'core/service/server'],
    'apps/lib/hosting/daemon/dev': ['apps/lib/hosting/settings', 'apps/lib/runs'],  # of apps/lib/runs, only the command table
    'apps/lib/hosting/daemon': ['apps/lib/hosting/daemon/dev', 'apps/lib/hosting/directory', 'apps/lib/hosting/daemon/handlers', 'apps/lib/hosting/daemon/process', 'apps/lib/hosting/replay', 'apps/lib/hosting/evolution'],
    'apps/lib/hosting/daemon/embedded': ['apps/lib/hosting/daemon'],
    'apps/lib/hosting/evolution': ['apps/lib/archive', 'apps/lib/hosting/dump'],
    'apps/lib/archive': ['apps/lib/client', 'apps/lib/hosting/settings', 'apps/lib/runs', 'core/archive', 'core/service/server'],
    'apps/lib/hosting/dump': ['apps/lib/client', 'apps/lib/hosting/directory', 'apps/lib/runs', 'core/service/server'],  # of apps/lib/runs, only the command table
    'apps/lib/hosting/dump/testing': ['core/service/testing'],
    'apps': ['apps/lib/client', 'apps/lib/hosting/daemon', 'apps/lib/flight/incident', 'apps/lib/runs', 'sim/etcd/scenario', 'sim/etcd/discovery', 'sim/etcd/history', 'sim/etcd/import', 'sim/etcd/disaster', 'sim/etcd/standby', 'io/real', 'core/etcd/server'],
    'apps/lib/runs': ['sim', 'io/real'],
    'apps/lib/client': ['core/service/client', 'io/real'],
    'apps/lib/simulation': ['apps/lib/client', 'apps/lib/hosting/daemon', 'apps/lib/flight/incident', 'sim/service'],
    'apps/examples': ['apps/lib/runs', 'core/peer', 'sim/service', 'io/real'],  # other tenants than etcd
    'apps/examples/embedded': ['lockstep'],
    'apps/examples/workloads': ['apps/lib/runs', 'sim/etcd/application'],  # and workloads of others on ours
    'property_tests': ['apps', 'apps/lib/runs', 'apps/examples', 'sim/etcd/scenario', 'sim/etcd/history', 'io/real', 'core/etcd/server',
                       'core/service/testing', 'core/etcd/testing'],
}

# What a test beside its code may reach besides.
TEST_ROOMS = {'': ['io/sim'], 'core/service': ['core/service/testing'], 'sim/service': ['core/service/testing'], 'core/etcd': ['core/etcd/testing'], 'sim/etcd': ['sim/etcd/scenario'], 'apps/lib/hosting/daemon': ['apps/lib/hosting/daemon'], 'apps': ['core/etcd/testing', 'core/service/testing']}
TEST_HEADERS = ['property_tests/property.h']

# Outside headers by prefix, and the folders (with everything under them) where they may stand.
# `test` stands for every test file.
OUTSIDE = {
    'doctest/': ['test', 'property_tests'],
    'rapidcheck': ['test', 'property_tests', 'apps/lib/simulation'],
    'cxxopts': ['apps', 'apps/lib/hosting/settings'],
    'nghttp2/': ['core/rpc', 'core/node', 'core/etcd/redaction', 'property_tests'],
    'curl/': ['apps/examples'],
    'zlib.h': ['core/rpc', 'io/real'],
    'sqlite3.h': ['storage/sqlite', 'apps/lib/hosting/dump', 'property_tests'],
    'xxhash.h': ['core/base'],
    'openssl/': ['io/real', 'core/node', 'core/etcd', 'apps', 'apps/lib/client', 'apps/lib/hosting/daemon/embedded', 'property_tests'],
    'crypt.h': ['core/etcd'],
    'nlohmann/': ['sim', 'sim/node', 'sim/etcd', 'core/node', 'core/etcd', 'core/rpc', 'apps', 'apps/lib/hosting/daemon', 'apps/lib/flight', 'apps/lib/runs',
                  'apps/lib/hosting/replay', 'core/service', 'apps/lib/archive', 'apps/lib/hosting/dump', 'apps/lib/hosting/evolution', 'apps/lib/hosting/settings', 'apps/lib/simulation', 'property_tests', 'test'],
    'google/protobuf/': ['core/api', 'storage/mvcc', 'core/peer', 'core/node', 'core/service', 'lockstep', 'core/etcd', 'sim/etcd', 'apps',
                         'sim/service', 'apps/lib/archive', 'apps/lib/client', 'apps/lib/hosting/dump', 'apps/lib/hosting/evolution', 'apps/lib/simulation', 'property_tests',
                         'apps/lib/hosting/daemon/embedded'],
}
# The operating system is reached in one place.
SYSTEM_PREFIXES = ('sys/', 'netinet/', 'arpa/', 'linux/', 'unistd.h', 'fcntl.h', 'pthread.h', 'poll.h', 'signal.h',
                   'csignal', 'netdb.h', 'resolv.h', 'dirent.h', 'spawn.h', 'dlfcn.h', 'filesystem', 'fstream')
SYSTEM_ROOMS = ['io/real', 'apps', 'apps/lib/archive', 'apps/lib/client', 'apps/lib/hosting/daemon', 'apps/lib/hosting/dump', 'apps/lib/flight', 'apps/lib/runs',
                'apps/lib/hosting/recording', 'apps/lib/hosting/replay', 'apps/lib/hosting/directory', 'apps/lib/hosting/evolution', 'apps/examples/embedded', 'apps/lib/hosting/settings', 'apps/lib/simulation', 'property_tests']

# These never see generated messages: consensus, the log, the store and the replica know no protobuf.
WITHOUT_MESSAGES = ['core/base', 'core/raft', 'storage/wal', 'storage/sqlite', 'core/replica', 'io', 'io/real', 'io/sim']


# Headers at the paths that the manual shows, and the folders that implement them.
PUBLIC_HEADERS = {
    'apps/runs/program.h': 'apps/lib/runs',
    'sim/etcd/application.h': 'sim/etcd/application',
    'sim/etcd/kv.h': 'sim/etcd/application',
    'sim/etcd/requests.h': 'sim/etcd/application',
}


def room_of(path):
    """The longest folder of the table that `path` stands in, or None."""
    if path in PUBLIC_HEADERS:
        return PUBLIC_HEADERS[path]
    best = None
    for room in TABLE:
        if path.startswith(room + '/') and (best is None or len(room) > len(best)):
            best = room
    return best


def house_of(room):
    """Outside libraries belong to a folder with all its rooms."""
    return next((house for house in ('core/node', 'core/service', 'core/etcd', 'sim/etcd', 'sim/service', 'apps/lib/hosting/daemon', 'apps/lib/flight', 'apps/lib/hosting/settings') if room.startswith(house + '/')), room)


def reachable(room):
    """All rooms that `room` may include, itself among them."""
    seen, todo = set(), [room]
    while todo:
        current = todo.pop()
        if current not in seen:
            seen.add(current)
            todo += TABLE[current]
    return seen


def check(source):
    room = room_of(source.path)
    if not source.is_cpp:
        return
    if room is None:
        yield Finding(source.path, 1, 'stands in no folder of the table (docs/architecture.md)')
        return
    allowed = reachable(room)
    if source.is_test:
        for extra in TEST_ROOMS[''] + TEST_ROOMS.get(house_of(room), []):
            allowed |= reachable(extra)
    for line, path, is_ours in source.includes():
        if is_ours and path.endswith('.pb.h') and '/' not in path and (source.is_test or room.startswith(('apps/examples', 'property_tests'))):
            continue  # a service's own messages, named as its users name them
        if is_ours:
            target = room_of(path)
            if target is None:
                yield Finding(source.path, line, f'"{path}" is not a path from the root into a folder of the table')
            elif target not in allowed and not (source.is_test and path in TEST_HEADERS):
                yield Finding(source.path, line, f'{room} may not include {target} ("{path}")')
            elif path.endswith('.pb.h') and room in WITHOUT_MESSAGES:
                yield Finding(source.path, line, f'{room} knows no protobuf ("{path}")')
            elif path.endswith('.pb.h') and room == 'core/rpc' and source.is_header:
                yield Finding(source.path, line, f'a header of core/rpc shows no protobuf ("{path}")')
        else:
            yield from check_outside(source, room, line, path)


def check_outside(source, room, line, path):
    inner, room = room, house_of(room)
    for prefix, rooms in OUTSIDE.items():
        if path.startswith(prefix) and room not in rooms and inner not in rooms and not (source.is_test and 'test' in rooms):
            yield Finding(source.path, line, f'<{path}> does not belong into {room}')
    if path.startswith(SYSTEM_PREFIXES) and room not in SYSTEM_ROOMS and not source.is_test:
        yield Finding(source.path, line, f'<{path}> is the operating system, which only io/real and apps reach')


def measured(sources):
    """{(from, to): how many includes} between the rooms of the table, tests apart."""
    arrows = collections.Counter()
    for source in sources:
        if not source.is_cpp or source.is_test:
            continue
        for _, path, is_ours in source.includes():
            ends = (room_of(source.path), room_of(path) if is_ours else None)
            if None not in ends and ends[0] != ends[1]:
                arrows[ends] += 1
    return arrows


def main(root, *folders):
    arrows = measured(read_tree(root))
    for room in TABLE:
        if folders and not room.startswith(folders):
            continue
        targets = [f'{to} {arrows[(room, to)]}' for to in TABLE if (room, to) in arrows]
        print(f'{room} -> {", ".join(targets) or "nothing"}')


if __name__ == '__main__':
    main(*sys.argv[1:])
