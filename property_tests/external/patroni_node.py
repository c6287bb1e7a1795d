#!/usr/bin/python3
"""One node of Patroni without its PostgreSQL: Patroni's own module for etcd v3 holds the lock of the leader, and watches it.

usage: patroni_node.py NAME HOST:PORT,HOST:PORT… TTL

Says whom it follows whenever that changes, `role: replica of NAME` or `role: leader`, until it is killed.
"""
import logging
import sys

from patroni.dcs import get_dcs

LOOP_SECONDS = 1  # between two looks, unless the watch ends the wait


def main(name: str, hosts: str, ttl: str) -> None:
    """A loop as Patroni's own one (patroni/ha.py)."""
    logging.basicConfig(level=logging.INFO, format='%(levelname)s %(message)s')
    store = get_dcs({'etcd3': {'hosts': hosts}, 'scope': 'test', 'namespace': '/service/', 'name': name, 'ttl': int(ttl),
                     'loop_wait': LOOP_SECONDS, 'retry_timeout': 3})
    said, lsn = '', 0
    while True:
        cluster = store.get_cluster()
        if cluster.is_unlocked():
            is_leader = store.attempt_to_acquire_leader()
        else:
            lsn += 1
            is_leader = cluster.leader_name == name and store.update_leader(lsn)
        # What the store holds is known from the watch alone.
        role = 'leader' if is_leader else f'replica of {store.get_cluster().leader_name}'
        store.touch_member({'role': role, 'state': 'running', 'xlog_location': lsn})
        if role != said:
            print('role:', role, flush=True)
            said = role
        store.watch(cluster.leader and cluster.leader.index, LOOP_SECONDS)


if __name__ == '__main__':
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
