#!/usr/bin/python3
"""Searches the recordings and exports of members with authentication for secrets.

usage: secrets_test.py LOCKSTEPD LOCKSTEP TROUBLES-LIBRARY
"""
import base64
import ctypes
import json
import subprocess
import sys
import unittest
from pathlib import Path

import etcd3
import grpc
from etcd3 import etcdrpc

from property_tests.process.flight.rig import LOCKSTEPD, PATIENCE, RECORDS, Cluster, FlightTest, bench, etcdctl, http, wait_for
from property_tests.support.member import wait_until

PASSWORDS = ['root-Zq81-secret', 'ann-Wm52-secret', 'changed-Kd07-secret', 'wrong-Pv66-secret', 'json-Hy39-secret']
ROOT = f'root:{PASSWORDS[0]}'
VALUE = 'value-Lx44-private'
# Every hash of a password begins so, in rows and in entries.
HASHES = [b'$2a$04$', base64.b64encode(b'$2a$04')]


def all_bytes(directory: Path) -> bytes:
    return b''.join(path.read_bytes().strip(b'\0') for path in directory.rglob('*') if path.is_file())


def tape_of(recording: Path) -> bytes:
    return b''.join((recording / name).read_bytes() for name in ('tape', 'head.json', 'end'))


def huffman_coded(token: str) -> bytes:
    """Its end as HTTP/2 sends it, by the encoder of nghttp2."""
    class Header(ctypes.Structure):
        _fields_ = [('name', ctypes.c_char_p), ('value', ctypes.c_char_p), ('sizes', ctypes.c_size_t * 2), ('flags', ctypes.c_uint8)]

    library, encoder, block = ctypes.CDLL('libnghttp2.so'), ctypes.c_void_p(), ctypes.create_string_buffer(1000)
    library.nghttp2_hd_deflate_new(ctypes.byref(encoder), ctypes.c_size_t(4096))
    header = Header(b'token', token.encode(), (5, len(token)))
    size = library.nghttp2_hd_deflate_hd(encoder, block, ctypes.c_size_t(len(block)), ctypes.byref(header), ctypes.c_size_t(1))
    library.nghttp2_hd_deflate_del(encoder)
    return block.raw[size - 10:size]


def add_users(url: str) -> None:
    http(f'{url}/v3/auth/role/add', '{"name": "root"}')
    etcdctl(url, 'user', 'add', ROOT)
    etcdctl(url, 'user', 'grant-role', 'root', 'root')
    etcdctl(url, 'user', 'add', f'ann:{PASSWORDS[1]}')
    etcdctl(url, 'auth', 'enable')


def use_secrets(port: int) -> list[str]:
    """In every way that clients have. Returns the tokens."""
    url = f'http://127.0.0.1:{port}'
    etcdctl(url, '--user', ROOT, 'put', 'small', VALUE)
    etcdctl(url, '--user', ROOT, 'put', 'large', VALUE * 5000)
    client = etcd3.client(port=port, user='root', password=PASSWORDS[0])
    client.call_credentials = None  # gRPC refuses them without TLS; the token is in its metadata as well
    assert client.replace('small', VALUE, VALUE[::-1]) and not client.replace('small', VALUE, VALUE)
    client.close()
    token = json.loads(http(f'{url}/v3/auth/authenticate', json.dumps({'name': 'root', 'password': PASSWORDS[0]})))['token']
    assert 'revision' in http(f'{url}/v3/kv/put', json.dumps({'key': 'YQ==', 'value': base64.b64encode(VALUE.encode()).decode()}), token)
    assert 'authentication failed' in http(f'{url}/v3/auth/authenticate', json.dumps({'name': 'root', 'password': PASSWORDS[3]}))
    http(f'{url}/v3/auth/authenticate', f'{{name:root,password:{PASSWORDS[4]}}}')
    assert 'invalid auth token' in http(f'{url}/v3/kv/range', '{"key": "YQ=="}', token.swapcase())
    subprocess.run(['nghttp', '-d', '-', '-H', 'content-type: application/grpc', '-H', f'token: {token}', f'{url}/etcdserverpb.KV/Range'],
                   input=b'\0\0\0\0\3\n\1a', capture_output=True, check=True)
    assert 'revision' in http(f'{url}/v3/auth/user/changepw', json.dumps({'name': 'ann', 'password': PASSWORDS[2]}), token)
    etcdctl(url, '--user', ROOT, 'endpoint', 'hashkv')
    return [token, dict(client.metadata)['token']]


class Secrets(FlightTest):
    def assert_has_none(self, recording: Path, recorded_end: str, tokens: list[str]) -> None:
        secrets = [word.encode() for word in PASSWORDS] + HASHES
        secrets += [part.encode() for token in tokens for part in token.split('.') if not part.isdigit()]
        secrets += [huffman_coded(token) for token in tokens]
        values = [VALUE.encode(), VALUE[::-1].encode(), base64.b64encode(VALUE.encode())]
        tape = tape_of(recording)
        self.assertTrue(values[0] in tape, 'the search finds what is there')
        self.assertEqual([one for one in secrets if one in tape], [])
        self.assert_replays(recording, recorded_end)
        export = self.scratch / f'export-{len(list(self.scratch.iterdir()))}'
        self.assert_done('flight', 'export', recording, '-o', export)
        exported = all_bytes(export)
        self.assertEqual([one for one in secrets + values if one in exported], [])

    def test_simple_tokens_on_the_wire_and_in_the_files_of_an_earlier_life(self) -> None:
        with self.member('--bcrypt-cost', '4') as member:
            add_users(member.client_url)
            tokens = use_secrets(member.client_port) + use_secrets(member.client_port)
            etcdctl(member.client_url, '--user', ROOT, 'defrag')
            etcdctl(member.client_url, '--user', ROOT, 'compact', '--physical', '8')  # leaves free pages, and gaps in others
            tokens += use_secrets(member.client_port)
        self.assert_has_none(self.current, 'stopped', tokens)
        with self.member('--bcrypt-cost', '4', '--discovery-password', PASSWORDS[4]) as member:
            tokens += use_secrets(member.client_port)
            http(f'{member.client_url}/debug/vars')
            etcdctl(member.client_url, '--user', ROOT, 'defrag')
        self.assertTrue(HASHES[0] in all_bytes(self.current / 'files'))
        self.assertTrue(any(VALUE.encode() in volume.read_bytes() for volume in self.current.glob('files/store-*/volume-*')))
        self.assert_has_none(self.current, 'stopped', tokens)

    def test_signed_tokens_replay_without_their_key(self) -> None:
        key = self.scratch / 'key'
        key.write_text(PASSWORDS[4] * 4)
        with self.member('--bcrypt-cost', '4', '--auth-token', f'jwt,sign-method=HS256,priv-key={key}') as member:
            add_users(member.client_url)
            tokens = use_secrets(member.client_port)
        key.unlink()
        self.assert_has_none(self.current, 'stopped', tokens)

    def test_what_members_tell_each_other_in_entries_and_snapshots(self) -> None:
        with Cluster(LOCKSTEPD, str(self.scratch), 1, flags=[*RECORDS, '--bcrypt-cost', '4']) as cluster:
            wait_for(cluster)
            first = cluster.client_url('m0')
            add_users(first)
            tokens = use_secrets(cluster.client_ports['m0'])
            for _ in range(2):  # the log drops its beginning
                bench(cluster.client_ports['m0'], 'put', 4000, '--user', ROOT, '--value-bytes', '8')
                etcdctl(first, '--user', ROOT, 'defrag')
            cluster.expect('m1')
            etcdctl(first, '--user', ROOT, 'member', 'add', 'm1', '--peer-urls', cluster.peer_url('m1'))
            cluster.join('m1')
            cluster.wait_until_ready('m1', timeout=PATIENCE)
            self.assertTrue((self.scratch / 'm1/store-2').exists(), 'it has received a snapshot')
            tokens += [token for name in cluster.names for token in use_secrets(cluster.client_ports[name])]
            etcdctl(first, '--user', ROOT, 'put', 'the last key', 'v')
            wait_until(lambda: all(b'the last key' in tape_of(self.scratch / name / 'flight/current') for name in cluster.names),
                       'the last put in the recordings', PATIENCE)
        for name in cluster.names:
            self.assert_has_none(self.scratch / name / 'flight/current', 'none', tokens)

    def test_a_compressed_password_ends_the_recording(self) -> None:
        with self.member() as member, grpc.insecure_channel(f'127.0.0.1:{member.client_port}', None, grpc.Compression.Gzip) as channel:
            etcdrpc.AuthStub(channel).UserAdd(etcdrpc.AuthUserAddRequest(name='n' * 500, password=PASSWORDS[0]))
        self.assertIn('compressed', self.assert_replays(self.current, 'cut')['message'])
        self.assertFalse(b'\x1f\x8b\x08\0' in tape_of(self.current))


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
