#!/usr/bin/python3
"""The DNS names in a calling peer's certificate must match its address. Runs in its own network, with its own hosts file and name server.

usage: peer_names_test.py LOCKSTEPD [ETCD]

If etcd is named, it must give the same verdicts.
"""
import os
import subprocess
import sys
import unittest

from property_tests.process.etcd.certificate_test import OWN, PROGRAMS, ServerTest, responds
from property_tests.support.nameserver import NameServer, be_the_only_one, enter_network
from property_tests.support.x509_builder import names

HOSTS = b'''127.0.0.1 localhost
127.0.0.2 node a.alias.test # a.comment.test
127.0.0.3 a.other.test
127.0.0.2\ta.line.test
'''
CASES = {  # by the caller's address and the DNS name in its certificate
    ('127.0.0.2', 'node'): True, ('127.0.0.2', '*.alias.test'): True, ('127.0.0.2', '*.line.test'): True, ('127.0.0.2', '*.test'): True,
    ('127.0.0.2', '*.comment.test'): False, ('127.0.0.2', '*.other.test'): False, ('127.0.0.2', '*.shadowed.test'): False,
    ('127.0.0.4', '*.first.test'): True, ('127.0.0.4', '*.second.test'): True, ('127.0.0.4', 'forward.test'): True,
    ('127.0.0.4', '*.alias.test'): False, ('127.0.0.4', '*.malformed.test'): False, ('127.0.0.1', '127.0.0.1'): True,
    ('127.0.0.1', 'localhost\0.other.test'): False, ('127.0.0.1', '*'): False, ('127.0.0.1', '127.1'): False,
    ('127.0.0.1', '0x7f000001'): False, ('127.0.0.1', ''): False}


class PeerNamesTest(ServerTest):
    def test_every_name_of_the_address_counts(self) -> None:
        be_the_only_one(self.folder)
        for name, content in (('hosts', HOSTS), ('nsswitch.conf', b'hosts: files dns\n')):
            subprocess.run(['mount', '--bind', self.write(name, content), '/etc/' + name], check=True)
        dns = NameServer()
        dns.hosts['forward.test'] = '127.0.0.4'
        dns.pointers = {'4.0.0.127.in-addr.arpa': ['a.first.test', 'a.second.test', 'a!.malformed.test'],
                        '2.0.0.127.in-addr.arpa': ['a.shadowed.test']}
        for program in PROGRAMS:
            with self.server(program) as cluster:
                self.assertTrue(self.starts(cluster), cluster.last_words('m0'))
                for (address, name), is_accepted in CASES.items():
                    with self.subTest(name, address=address, program=program):
                        context = self.context(OWN.copy().add(names('DNS:' + name)))
                        self.assertEqual(responds(cluster.peer_ports['m0'], context, address), is_accepted)


if __name__ == '__main__':
    if not all(map(os.path.exists, PROGRAMS[1:])):
        print(f'SKIP: {PROGRAMS[1]} is not installed')
        sys.exit(77)
    if not enter_network():
        print('SKIP: this machine allows no network namespace')
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
