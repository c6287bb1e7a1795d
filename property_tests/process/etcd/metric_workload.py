"""One scripted workload for lockstepd and for etcd, in steps, so that metrics can be compared after each step."""
import contextlib
import json
import queue
import re
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import grpc
from etcd3 import etcdrpc as pb

from property_tests.process.etcd.metric_shapes import parse
from property_tests.support.cluster import Cluster
from property_tests.support.member import wait_until

TIMEOUT = 60.0
# The long election timeout keeps one leader on a busy machine. Without the strict check, members may change at once.
FLAGS = ['--metrics=extensive', '--election-timeout=3000', '--strict-reconfig-check=false', '--bcrypt-cost=4']


@contextlib.contextmanager
def refused() -> Iterator[None]:
    try:
        yield
    except (grpc.RpcError, urllib.error.HTTPError):
        return
    raise AssertionError('the request succeeded')


def put_op(key: bytes) -> Any:
    return pb.RequestOp(request_put=pb.PutRequest(key=key, value=b'in a txn'))


def range_op(key: bytes) -> Any:
    return pb.RequestOp(request_range=pb.RangeRequest(key=key))


class Workload:
    """Members are known by their role: `leader`, `follower1`, `follower2`, `learner`. Requests go to the leader unless a step says so."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        for name in cluster.names:
            self.wait_for_start(name)
        wait_until(lambda: any(self.value(name, 'etcd_server_is_leader') for name in cluster.names), 'a leader')
        names = sorted(cluster.names, key=lambda name: -self.value(name, 'etcd_server_is_leader'))
        self.running = dict(zip(['leader', 'follower1', 'follower2'], names))
        self.ids = {role: self.member_id(name) for role, name in self.running.items()}
        self.channel = self.connect('leader')
        self.kv, self.leases = pb.KVStub(self.channel), pb.LeaseStub(self.channel)
        self.watch_requests: queue.Queue[Any] = queue.Queue()
        self.watch: Any = None

    def steps(self) -> list[Callable[[], None]]:
        steps = [self.start, self.puts, self.ranges, self.deletes, self.txns, self.invalid_requests, self.open_watches, self.close_watches,
                 self.grant_leases, self.end_leases, self.compact, self.maintenance, self.raise_alarm, self.disarm_alarm, self.health,
                 self.implicit_reads, self.auth, self.add_learner]
        if len(self.ids) > 1:
            steps.insert(2, self.through_follower)
            steps.append(self.promote)
        return [*steps, self.remove_member, self.restart, self.after_restart]

    def page(self, name: str) -> str:
        with urllib.request.urlopen(self.cluster.client_url(name) + '/metrics', timeout=TIMEOUT) as response:
            return str(response.read().decode())

    def value(self, name: str, family: str) -> float:
        return float(parse(self.page(name))[family].samples[family])

    def member_id(self, name: str) -> str:
        return str(re.findall(r'etcd_server_id\{server_id="(\w+)"', self.page(name))[0])

    def wait_for_start(self, name: str) -> None:
        """By the log, because a probe would change the metrics."""
        self.cluster.processes[name].wait_for_log('serving client traffic')

    def wait_for_followers(self) -> None:
        wait_until(lambda: len({self.value(name, 'etcd_server_proposals_applied_total') for name in self.running.values()}) == 1,
                   'all members to apply')

    def connect(self, role: str) -> Any:
        return grpc.insecure_channel(f'127.0.0.1:{self.cluster.client_ports[self.running[role]]}')

    def http(self, path: str, body: Any = None) -> Any:
        url = self.cluster.client_url(self.running['leader']) + path
        with urllib.request.urlopen(url, None if body is None else json.dumps(body).encode(), timeout=TIMEOUT) as response:
            text = response.read()
        return None if body is None else json.loads(text)

    def start(self) -> None:
        """Compares the new cluster."""

    def puts(self) -> None:
        for number in range(20):
            self.kv.Put(pb.PutRequest(key=b'key/%d' % (number % 8), value=b'v' * 1000))

    def through_follower(self) -> None:
        with self.connect('follower1') as channel:
            pb.KVStub(channel).Put(pb.PutRequest(key=b'forwarded', value=b'v'))
            pb.KVStub(channel).Range(pb.RangeRequest(key=b'forwarded'))

    def ranges(self) -> None:
        self.kv.Range(pb.RangeRequest(key=b'key/1'))
        self.kv.Range(pb.RangeRequest(key=b'absent', serializable=True))
        self.kv.Range(pb.RangeRequest(key=b'key/', range_end=b'key0', limit=3, revision=9))
        self.kv.Range(pb.RangeRequest(key=b'key/', range_end=b'key0', count_only=True))

    def deletes(self) -> None:
        self.kv.DeleteRange(pb.DeleteRangeRequest(key=b'key/0', range_end=b'key/3'))
        self.kv.DeleteRange(pb.DeleteRangeRequest(key=b'absent'))
        self.kv.Put(pb.PutRequest(key=b'key/0', value=b'again'))

    def txns(self) -> None:
        delete = pb.RequestOp(request_delete_range=pb.DeleteRangeRequest(key=b'key/3'))
        nested = pb.RequestOp(request_txn=pb.TxnRequest(success=[put_op(b'c'), put_op(b'd')]))
        for operations in ([], [put_op(b'a')], [put_op(b'b'), delete], [nested], [range_op(b'a'), range_op(b'b')], [range_op(b'a')]):
            self.kv.Txn(pb.TxnRequest(success=operations))

    def invalid_requests(self) -> None:
        for method, request in ((self.kv.Put, pb.PutRequest()), (self.kv.Put, pb.PutRequest(key=b'a', lease=99)),
                                (self.kv.Range, pb.RangeRequest(key=b'a', revision=999)),
                                (self.kv.Txn, pb.TxnRequest(success=[put_op(b'a'), put_op(b'a')])),
                                (self.kv.Compact, pb.CompactionRequest(revision=999)),
                                (self.leases.LeaseRevoke, pb.LeaseRevokeRequest(ID=99))):
            with refused():
                method(request)

    def open_watches(self) -> None:
        self.watch = pb.WatchStub(self.channel).Watch(iter(self.watch_requests.get, None))
        for request, responses in ((pb.WatchCreateRequest(key=b'w'), 1), (pb.WatchCreateRequest(key=b'w', range_end=b'x'), 1),
                                   (pb.WatchCreateRequest(key=b'key/7', start_revision=2), 2)):
            self.watch_requests.put(pb.WatchRequest(create_request=request))
            for _ in range(responses):
                next(self.watch)
        self.kv.Put(pb.PutRequest(key=b'w', value=b'1'))
        self.watch_requests.put(pb.WatchRequest(cancel_request=pb.WatchCancelRequest(watch_id=2)))
        for _ in range(3):
            next(self.watch)

    def close_watches(self) -> None:
        self.watch.cancel()
        self.watch_requests.put(None)

    def grant_leases(self) -> None:
        for lease, ttl in ((1, 600), (2, 5000)):
            self.leases.LeaseGrant(pb.LeaseGrantRequest(ID=lease, TTL=ttl))
        for key in (b'leased/1', b'leased/2'):
            self.kv.Put(pb.PutRequest(key=key, lease=1))
        list(self.leases.LeaseKeepAlive(iter([pb.LeaseKeepAliveRequest(ID=lease) for lease in (1, 1, 99)])))
        self.leases.LeaseTimeToLive(pb.LeaseTimeToLiveRequest(ID=1, keys=True))

    def end_leases(self) -> None:
        self.leases.LeaseRevoke(pb.LeaseRevokeRequest(ID=1))
        self.leases.LeaseGrant(pb.LeaseGrantRequest(ID=3, TTL=1))
        wait_until(lambda: self.value(self.running['leader'], 'etcd_debugging_lease_revoked_total') >= 2, 'a lease to expire')

    def compact(self) -> None:
        revision = self.kv.Put(pb.PutRequest(key=b'last', value=b'v')).header.revision
        self.kv.Compact(pb.CompactionRequest(revision=revision, physical=True))
        with refused():
            self.kv.Compact(pb.CompactionRequest(revision=revision))
        with refused():
            self.kv.Range(pb.RangeRequest(key=b'a', revision=2))

    def maintenance(self) -> None:
        stub = pb.MaintenanceStub(self.channel)
        stub.Status(pb.StatusRequest())
        stub.Hash(pb.HashRequest())
        self.kv.Put(pb.PutRequest(key=b'last', value=b'w'))
        self.http('/v3/maintenance/hashkv', {})
        stub.Defragment(pb.DefragmentRequest())
        list(stub.Snapshot(pb.SnapshotRequest()))

    def alarm(self, action: str) -> None:
        self.http('/v3/maintenance/alarm', {'action': action, 'alarm': 'NOSPACE', 'memberID': int(self.ids['leader'], 16)})

    def raise_alarm(self) -> None:
        self.alarm('ACTIVATE')
        with refused():
            self.kv.Put(pb.PutRequest(key=b'a'))
        with refused():
            self.http('/health')

    def disarm_alarm(self) -> None:
        self.alarm('DEACTIVATE')

    def health(self) -> None:
        for path in ('/health', '/livez', '/readyz'):
            self.http(path)

    def implicit_reads(self) -> None:
        compare = pb.Compare(key=b'a', target=pb.Compare.VERSION, result=pb.Compare.GREATER, version=0)
        self.kv.Txn(pb.TxnRequest(compare=[compare], success=[put_op(b'a'), range_op(b'a')]))
        self.kv.Put(pb.PutRequest(key=b'a', value=b'new', prev_kv=True))
        self.kv.DeleteRange(pb.DeleteRangeRequest(key=b'a', prev_kv=True))

    def auth(self) -> None:
        stub = pb.AuthStub(self.channel)
        stub.RoleAdd(pb.AuthRoleAddRequest(name='root'))
        stub.RoleAdd(pb.AuthRoleAddRequest(name='unused'))
        stub.RoleDelete(pb.AuthRoleDeleteRequest(role='unused'))
        stub.UserAdd(pb.AuthUserAddRequest(name='root', password='secret'))
        stub.UserGrantRole(pb.AuthUserGrantRoleRequest(user='root', role='root'))
        stub.AuthEnable(pb.AuthEnableRequest())
        with refused():
            stub.Authenticate(pb.AuthenticateRequest(name='root', password='wrong'))
        with refused():
            self.kv.Put(pb.PutRequest(key=b'a'))
        token = [('token', stub.Authenticate(pb.AuthenticateRequest(name='root', password='secret')).token)]
        self.kv.Put(pb.PutRequest(key=b'a'), metadata=token)
        stub.UserList(pb.AuthUserListRequest(), metadata=token)
        stub.AuthDisable(pb.AuthDisableRequest(), metadata=token)

    def add_learner(self) -> None:
        self.cluster.expect('new')
        added = self.http('/v3/cluster/member/add', {'peerURLs': [self.cluster.peer_url('new')], 'isLearner': True})
        self.ids['learner'] = f'{int(added["member"]["ID"]):x}'
        self.wait_for_followers()
        for member in (int(self.ids['learner'], 16), int(self.ids['leader'], 16), 1):  # not in sync, no learner, no member
            with refused():
                self.http('/v3/cluster/member/promote', {'ID': member})
        self.cluster.join('new')
        self.wait_for_start('new')
        self.running['learner'] = 'new'

    def promote(self) -> None:
        self.http('/v3/cluster/member/promote', {'ID': int(self.ids['learner'], 16)})

    def remove_member(self) -> None:
        self.http('/v3/cluster/member/remove', {'ID': int(self.ids['learner'], 16)})
        self.cluster.kill(self.running.pop('learner'))

    def restart(self) -> None:
        """A follower, if there is one, so that the roles stay."""
        role = 'follower2' if 'follower2' in self.running else 'leader'
        name = self.running[role]
        self.channel.close()
        self.cluster.processes[name].terminate()
        self.cluster.processes[name].wait(TIMEOUT)
        self.cluster.start(name)
        self.wait_for_start(name)

    def after_restart(self) -> None:
        with self.connect('leader') as channel:
            pb.KVStub(channel).Put(pb.PutRequest(key=b'after', value=b'v'))
            pb.KVStub(channel).DeleteRange(pb.DeleteRangeRequest(key=b'b'))
