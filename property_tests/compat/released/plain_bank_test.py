#!/usr/bin/python3
"""Runs the test of ../interop/bank_test.py on the released bank, which has its own flags and a text protocol on PlainServer.

usage: plain_bank_test.py BANKD BANK [ROUNDS [SEED]]
"""
import sys
import unittest
from typing import Any

from property_tests.compat.released import bank_test


class PlainMember(bank_test.BankMember):
    def command(self) -> list[str]:
        peers = ','.join(f'{n}=127.0.0.1:{port}' for n, port in enumerate(self.ports, 1))
        return [bank_test.BANKD, '--id', str(self.number), '--listen', f'127.0.0.1:{self.client_port}', '--peers', peers,
                '--data-dir', self.data_directory]


class PlainTeller(bank_test.Teller):
    def text(self, channels: Any, method: str, request: str) -> str:
        return str(self.ask(channels, f'/bank.Bank/{method}', request.encode()).decode())

    def open_session(self, channels: Any) -> str:
        return self.text(channels, 'Write', 'session').split()[1]

    def transfer(self, channels: Any, session: str, number: int, source: str, target: str, amount: int) -> str:
        return self.text(channels, 'Write', f'{session} {number} transfer {source} {target} {amount}')

    def read(self, channels: Any) -> str:
        return self.text(channels, 'Read', '')


class PlainBank(bank_test.Bank):
    member_type, teller_type = PlainMember, PlainTeller
    stopped_code = 0
    overdrawn = 'bank: no: alice has 70, which is less than 71\n'
    unknown_command = (1, 'bank: no request is like this')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
