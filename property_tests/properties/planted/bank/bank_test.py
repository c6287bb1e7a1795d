#!/usr/bin/python3
"""The bank as real processes: the total of all accounts stays the same when the test kills a member.

usage: bank_test.py BANKD BANK [ROUNDS [SEED]]

Three members; tellers transfer between a few accounts as fast as they can, each in a session of its own, and ask other members when one
does not answer. Meanwhile members die by `kill -9`, now and then two at once, and start again on their directories. Every
transfer is asked for until it is answered, so the answers are the whole history: each booking number once, and put in order they must lead
from balance to balance, up to those that are read at the end.
"""
import concurrent.futures
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.request

import grpc

from property_tests import ROOT
from property_tests.support.founding import found
from property_tests.support.member import Member, environment, free_port, wait_until

BANKD, BANK = (os.path.abspath(program) for program in sys.argv[1:3])
ROUNDS = int(sys.argv[3]) if len(sys.argv) > 3 else 6
SEED = int(sys.argv[4]) if len(sys.argv) > 4 else random.SystemRandom().randrange(1 << 32)
ACCOUNTS = ['alice', 'bob', 'carol', 'dave']
DEPOSIT = 100
TELLERS = 6
PATIENCE_SECONDS = 60

with tempfile.TemporaryDirectory() as generated:
    for proto_path, proto in ('property_tests/properties/planted/bank', 'bank.proto'), ('lockstep', 'sessions.proto'):
        subprocess.run(['protoc', '-I', os.path.join(ROOT, proto_path), '--python_out', generated, proto], check=True)
    sys.path.insert(0, generated)
    import bank_pb2
    import sessions_pb2


class BankMember(Member):
    """One bankd."""

    def __init__(self, number, ports, folder):
        cluster = ','.join(f'm{n}=http://127.0.0.1:{port}' for n, port in enumerate(ports, 1))
        super().__init__(BANKD, os.path.join(folder, str(number)), ['--initial-cluster', cluster], name=f'm{number}')
        self.number, self.ports, self.peer_port = number, ports, ports[number - 1]


class Teller(threading.Thread):
    """Transfers until it is told to stop; what it has begun it ends."""

    def __init__(self, ports, seed, stop):
        super().__init__(daemon=True)
        self.ports, self.chance, self.stop = ports, random.Random(seed), stop
        self.answers = []  # ((source, target, amount) or None, 'ok NUMBER ACCOUNT BALANCE ...' or 'no: WHY')
        self.repeated = 0

    def ask(self, channels, path, request, metadata=None):
        turn = self.chance.randrange(len(channels))

        def attempt():
            nonlocal turn
            try:
                return [channels[turn % len(channels)].unary_unary(path)(request, timeout=2, metadata=metadata)]
            except grpc.RpcError as error:
                if error.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED):
                    raise
            turn += 1
            self.repeated += 1
            return None

        return wait_until(attempt, f'a response to {path}', PATIENCE_SECONDS)[0]

    def open_session(self, channels):
        return sessions_pb2.OpenSessionResponse.FromString(self.ask(channels, '/lockstep.Sessions/Open', b'')).id

    def statement(self, channels, method, request, metadata=None):
        statement = bank_pb2.Statement.FromString(self.ask(channels, f'/bank.Bank/{method}', request.SerializeToString(), metadata))
        return f'ok {statement.bookings} ' + ' '.join(f'{line.account} {line.balance}' for line in statement.lines)

    def transfer(self, channels, session, number, source, target, amount):
        request = bank_pb2.TransferRequest(source=source, target=target, amount=amount)
        try:
            return self.statement(channels, 'Transfer', request, [('lockstep-session', session), ('lockstep-sequence', str(number))])
        except grpc.RpcError as error:
            return f'no: {error.details()}'

    def read(self, channels):
        return self.statement(channels, 'Balance', bank_pb2.BalanceRequest())

    def run(self):
        options = [('grpc.use_local_subchannel_pool', 1), ('grpc.initial_reconnect_backoff_ms', 100),
                   ('grpc.min_reconnect_backoff_ms', 100), ('grpc.max_reconnect_backoff_ms', 100)]
        channels = [grpc.insecure_channel(f'127.0.0.1:{port}', options) for port in self.ports]
        session = self.open_session(channels)
        number = 0
        while not self.stop.is_set():
            number += 1
            request = (*self.chance.sample(ACCOUNTS, 2), self.chance.randint(1, DEPOSIT))
            self.answers.append((request, self.transfer(channels, session, number, *request)))
            if number % 10 == 0:
                self.answers.append((None, self.read(channels)))
        for channel in channels:
            channel.close()


class Bank(unittest.TestCase):
    def setUp(self):
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder, True)
        ports = [free_port() for _ in range(3)]
        self.members = [BankMember(number, ports, folder) for number in (1, 2, 3)]
        self.addCleanup(lambda: [member.kill() for member in self.members if member.process])
        self.start_all()

    def start_all(self):
        """A member is ready only once it has a quorum."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(found, self.members[0].data_directory)
            list(pool.map(Member.start, self.members))

    def bank(self, *arguments):
        """The program for humans: its exit code, and what it says."""
        servers = ','.join(f'127.0.0.1:{member.client_port}' for member in self.members)
        done = subprocess.run([BANK, servers, *arguments], capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        return done.returncode, done.stdout + done.stderr

    def begin(self):
        for name in ACCOUNTS:
            self.assertEqual(self.bank('open', name), (0, f'{name} 0\n'))
            self.assertEqual(self.bank('deposit', name, str(DEPOSIT)), (0, f'{name} {DEPOSIT}\n'))

    def test_a_human_is_answered(self):
        self.begin()
        self.assertEqual(self.bank('transfer', 'alice', 'bob', '30'), (0, 'alice 70\nbob 130\n'))
        self.assertEqual(self.bank('transfer', 'alice', 'bob', '71'), (1, 'bank: alice has 70, which is less than 71\n'))
        self.assertEqual(self.bank('balance', 'bob'), (0, 'bob 130\n'))
        self.assertEqual(self.bank('balance', 'eve'), (1, 'bank: no account is called eve\n'))
        self.assertEqual(self.bank('transfer', 'alice', 'eve', '1'), (1, 'bank: no account is called eve\n'))
        for words in ('steal', 'alice', '5'), ('deposit', 'alice', 'much'):
            code, text = self.bank(*words)
            self.assertEqual((code, text.splitlines()[0]), (2, 'usage: bank HOST:PORT[,HOST:PORT...] open ACCOUNT'))
        self.assertEqual(self.bank('deposit', 'alice', str(2**64 - 400))[0], 1)
        code, text = self.bank('open', 'x' * 300)
        self.assertEqual(code, 1, text)
        self.assertEqual(subprocess.run([BANK, 'nowhere'], capture_output=True, check=False).returncode, 2)
        self.assertEqual([member.stop() for member in self.members], [-signal.SIGTERM] * 3)
        self.start_all()
        self.assertEqual(self.bank('balance'), (0, 'alice 70\nbob 130\ncarol 100\ndave 100\n'))

    def test_money_is_neither_made_nor_lost(self):
        print(f'{ROUNDS} rounds, seed {SEED}', file=sys.stderr)
        self.begin()
        chance, stop = random.Random(SEED), threading.Event()
        tellers = [Teller([member.client_port for member in self.members], SEED + n, stop) for n in range(TELLERS)]
        for teller in tellers:
            teller.start()
        for number in range(ROUNDS):
            time.sleep(chance.uniform(0.1, 0.8))
            victims = chance.sample(self.members, 2 if number % 3 == 2 else 1)
            for victim in victims:
                victim.kill()
            time.sleep(chance.uniform(0.0, 0.8))
            for victim in victims:
                victim.start()
        stop.set()
        for teller in tellers:
            teller.join(PATIENCE_SECONDS + 10)
            self.assertFalse(teller.is_alive(), 'a teller was not answered')
        code, text = self.bank('balance')
        self.assertEqual(code, 0, text)
        end = {line.split()[0]: int(line.split()[1]) for line in text.splitlines()}
        self.assertEqual(sum(end.values()), DEPOSIT * len(ACCOUNTS))
        count = self.replay([answer for teller in tellers for answer in teller.answers], end)
        self.assertGreater(count, 50)
        print(f'{count} transfers, {sum(teller.repeated for teller in tellers)} requests repeated', file=sys.stderr)

    def replay(self, answers, end):
        """Puts the answers in order, and compares each with what those before it make of the balances."""
        balances = {name: DEPOSIT for name in ACCOUNTS}
        transfers, reads, refused = {}, [], 0
        for request, answer in answers:
            if answer.startswith('no'):
                self.assertRegex(answer, 'no: .* has .*, which is less than')
                refused += 1
                continue
            words = answer.split()
            index, after = int(words[1]), dict(zip(words[2::2], map(int, words[3::2])))
            if request:
                self.assertNotIn(index, transfers, 'two transfers have the same number')
                transfers[index] = (request, after)
            else:
                self.assertEqual(sum(after.values()), DEPOSIT * len(ACCOUNTS), f'a read at index {index}')
                reads.append((index, after))
        reads.sort(key=lambda read: read[0])
        for index in sorted(transfers):
            while reads and reads[0][0] < index:
                self.assertEqual(reads.pop(0)[1], balances)
            request, after = transfers[index]
            source, target, amount = request
            balances[source] -= amount
            balances[target] += amount
            self.assertEqual(after, {source: balances[source], target: balances[target]}, f'{request}, at index {index}')
        for _, read in reads:
            self.assertEqual(read, balances)
        self.assertEqual(balances, end, 'what was answered is not what is there')
        return len(transfers)


class OneMember(unittest.TestCase):
    def setUp(self) -> None:
        self.member = Member(BANKD, self.enterContext(tempfile.TemporaryDirectory()))

    def post(self, method: str, body: str) -> tuple[int, dict[str, object]]:
        try:
            with urllib.request.urlopen(f'{self.member.client_url}/bank.Bank/{method}', body.encode(), PATIENCE_SECONDS) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def test_an_error_that_ends_in_a_space_reaches_the_client(self) -> None:
        with self.member:
            command = [BANK, f'127.0.0.1:{self.member.client_port}', 'balance', 'alice ']
            done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.stderr, 'bank: no account is called alice \n')

    def test_a_json_body_is_exactly_one_value(self) -> None:
        with self.member:
            for blanks in ('', ' ' * 10_000):  # A worker converts a large body.
                self.assertEqual(self.post('Open', '{"account": "alice"}' + blanks)[0], 200)
                self.assertEqual(self.post('Open', '{"account": "bob"}' + blanks + '{"account": "carol"}')[0], 400)
                self.assertEqual(self.post('Balance', blanks), (200, {'lines': [{'account': 'alice', 'balance': '0'}], 'bookings': '0'}))

    def test_the_variables_that_etcdctl_prints_found_no_cluster(self) -> None:
        done = subprocess.run(self.member.command(), env=environment(ETCD_INITIAL_CLUSTER_STATE='existing'), capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn('write LOCKSTEP_ instead of ETCD_', done.stderr)
        self.assertEqual(os.listdir(self.member.data_directory), [])

        # A member that has data keeps starting.
        self.member.start().stop()
        self.member.prefix = ['env', 'ETCD_INITIAL_CLUSTER_STATE=existing']
        with self.member:
            self.assertIn('ETCD_INITIAL_CLUSTER_STATE is ignored', self.member.process.output())


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
