#!/usr/bin/python3
"""`lockstep export-raw` on the directories that the seats example of release 0.6.0 wrote (traces/released/2f2f7b1f/plain/README.md).

usage: export_test.py LOCKSTEP TRACES_RELEASED
"""
import fcntl
import itertools
import json
import re
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

LOCKSTEP, RELEASED = (Path(argument).resolve() for argument in sys.argv[1:3])
MANUAL = Path(__file__).resolve().parents[3] / 'docs/formats/raw.md'
SEGMENT = 'wal/0000000000000001.log'

Line = dict[str, Any]


class Seats:
    """The example's state machine. Its responses begin with a log index."""

    def __init__(self, state: bytes = b'') -> None:
        texts = []
        while state:
            [size] = struct.unpack_from('<I', state)
            texts.append(state[4:4 + size])
            state = state[4 + size:]
        self.names = dict(zip(texts[::2], texts[1::2], strict=True))

    def apply(self, index: int, command: bytes) -> bytes:
        verb, seat, name = [*command.split(), b'', b'', b''][:3]
        if verb == b'take' and name:
            self.names.setdefault(seat, name)
        if verb == b'leave' and self.names.get(seat) == name:
            del self.names[seat]
        return self.response(index, [seat] if seat in self.names else [])

    def read(self, index: int) -> bytes:
        return self.response(index, sorted(self.names))

    def response(self, index: int, seats: list[bytes]) -> bytes:
        return b' '.join([b'%d' % index, *(seat + b'=' + self.names[seat] for seat in seats)])


def contents(directory: Path) -> dict[Path, tuple[int, bytes]]:
    return {path: (path.stat().st_mtime_ns, path.read_bytes() if path.is_file() else b'') for path in [directory, *directory.rglob('*')]}


def flip_byte(path: Path, offset: int) -> None:
    data = bytearray(path.read_bytes())
    data[offset] ^= 1
    path.write_bytes(data)


class ExportTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / 'export.jsonl'

    def unpack(self, member: str, archive: str = '2f2f7b1f/plain/seats.tar.xz') -> Path:
        with tarfile.open(RELEASED / archive) as tar:
            wanted = [entry for entry in tar if entry.name.startswith(member) or entry.name.endswith('responses.json')]
            tar.extractall(self.folder, wanted, filter='data')
        return self.folder / member

    def run_tool(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run([LOCKSTEP, 'export-raw', *arguments], capture_output=True, text=True, timeout=60, check=False)

    def export(self, directory: Path, *flags: str) -> list[Line]:
        before = contents(directory)
        done = self.run_tool(directory, self.file, *flags)
        self.assertEqual((done.returncode, done.stderr), (0, ''))
        self.assertTrue(contents(directory) == before, 'the directory has changed')
        return [json.loads(line) for line in self.file.read_text(encoding='ascii').splitlines()]

    def assert_refused(self, directory: Path, text: str) -> None:
        done = self.run_tool(directory, self.file)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(text, done.stderr)
        self.assertNotIn('empty its data directory', done.stderr)
        self.assertEqual(list(self.folder.glob('export*')), [])

    def check_against_responses(self, directory: Path, lines: list[Line]) -> tuple[list[Line], list[int]]:
        """Rebuilds the seats, and compares each step with the server's responses.

        Returns the commands that the server has not acknowledged, and the indices of the acknowledged ones that the export lacks.
        """
        recorded = json.loads((directory.parent / 'responses.json').read_text(encoding='ascii'))
        writes = {int(bytes.fromhex(write['response']).split()[0]): write for write in recorded}
        header, *commands = lines
        seats = Seats()
        if commands[0]['type'] == 'state':
            state, *commands = commands
            self.assertEqual(state['index'], header['after'])
            seats = Seats(bytes.fromhex(state['bytes']))
        if header['after'] > 0:
            self.assertEqual(seats.read(header['after']).hex(), writes[header['after']]['read'])

        acknowledged = [command for command in commands if command['index'] in writes]
        expected = [index for index in writes if header['after'] < index <= header['last_index']]
        self.assertEqual([command['index'] for command in acknowledged], expected)
        for command in acknowledged:
            index = command['index']
            response = seats.apply(index, bytes.fromhex(command['bytes']))
            self.assertEqual({'command': command['bytes'], 'response': response.hex(), 'read': seats.read(index).hex()}, writes[index])
        for command in commands:
            self.assertEqual(command['type'], 'committed' if command['index'] <= header['committed'] else 'uncertain')
        return [command for command in commands if command not in acknowledged], [i for i in writes if i > header['last_index']]

    def test_a_killed_member_has_its_state_and_the_commands_until_its_death(self) -> None:
        directory = self.unpack('three/killed')
        lines = self.export(directory)
        unacknowledged, lacking = self.check_against_responses(directory, lines)
        self.assertEqual((unacknowledged, len(lacking)), ([], 10))
        self.assertEqual([line['type'] for line in lines], ['header', 'state', *['committed'] * 23, 'uncertain'])

    def test_a_stopped_member_has_every_acknowledged_write_although_the_last_is_uncertain(self) -> None:
        directory = self.unpack('three/stopped')
        lines = self.export(directory)
        self.assertEqual(self.check_against_responses(directory, lines), ([], []))
        self.assertEqual((lines[-1]['type'], bytes.fromhex(lines[-1]['bytes'])), ('uncertain', b'take E1 last'))

    def test_a_write_that_no_quorum_has_stored_is_uncertain(self) -> None:
        directory = self.unpack('three/leader')
        [command], lacking = self.check_against_responses(directory, self.export(directory))
        self.assertEqual((command['type'], bytes.fromhex(command['bytes']), lacking), ('uncertain', b'take Z9 unacknowledged', []))

    def test_the_manuals_program_keeps_every_acknowledged_write_with_any_majority(self) -> None:
        [program] = re.findall(r'(?s)```python\n(.*?)```', MANUAL.read_text(encoding='utf-8'))
        files = [self.folder / f'{name}.jsonl' for name in ('killed', 'stopped', 'leader')]
        for file in files:
            self.assertEqual(self.run_tool(self.unpack(f'three/{file.stem}'), file).returncode, 0)
        last_read = json.loads((self.folder / 'three/responses.json').read_text(encoding='ascii'))[-1]['read']
        for majority in itertools.permutations(files, 2):
            names: dict[str, Any] = {'decode_state': Seats, 'apply_command': Seats.apply}
            with mock.patch.object(sys, 'argv', ['move', *majority]):
                exec(program, names)
            seats = [seat for seat in names['state'].read(0).split()[1:] if seat != b'Z9=unacknowledged']
            self.assertEqual(seats, bytes.fromhex(last_read).split()[1:], majority)

    def test_an_only_member_without_a_state_file_has_committed_all_its_commands(self) -> None:
        directory = self.unpack('one/stopped')
        lines = self.export(directory)
        self.assertEqual(self.check_against_responses(directory, lines), ([], []))
        self.assertEqual(lines[1], {'type': 'state', 'index': 0, 'bytes': ''})
        self.assertEqual({line['type'] for line in lines[2:]}, {'committed'})

    def test_the_wal_names_the_state_that_came_as_a_snapshot(self) -> None:
        directory = self.unpack('snapshot/killed')
        for leftover in ('state-1', 'state-2.new', 'state-3'):
            (directory / leftover).write_bytes(b'left over')
        self.assertEqual(self.check_against_responses(directory, self.export(directory)), ([], []))

    def test_the_commands_can_be_exported_without_the_state(self) -> None:
        directory = self.unpack('three/stopped')
        (directory / 'state-1').unlink()
        self.assert_refused(directory, 'state-1 is missing (--without-state')
        lines = self.export(directory, '--without-state')
        self.assertEqual((lines[0]['after'], lines[1]['type']), (0, 'committed'))
        self.assertEqual(self.check_against_responses(directory, lines), ([], []))

    def test_a_damaged_state_is_refused(self) -> None:
        directory = self.unpack('snapshot/killed')
        state = directory / 'state-2'
        intact = state.read_bytes()
        for offset in (0, 8, 16, 24, 32, 40, len(intact) - 1):
            with self.subTest(offset=offset):
                flip_byte(state, offset)
                self.assert_refused(directory, 'is damaged, so export another member: the file state-2')
                flip_byte(state, offset)
        for damaged in (b'', intact[:39], intact[:-1], intact + b'\0'):
            with self.subTest(size=len(damaged)):
                state.write_bytes(damaged)
                self.assert_refused(directory, 'is damaged, so export another member: the file state-2')

    def test_a_state_that_is_ahead_of_the_wal_is_refused(self) -> None:
        directory = self.unpack('one/stopped')
        shutil.copy(self.unpack('three/killed') / 'state-1', directory)
        self.assert_refused(directory, 'is ahead of the WAL')

    def test_a_damaged_wal_is_refused(self) -> None:
        directory = self.unpack('three/killed')
        segment = directory / SEGMENT
        for offset in (20, segment.read_bytes().index(b'take D1')):
            with self.subTest(offset=offset):
                flip_byte(segment, offset)
                self.assert_refused(directory, f'is damaged, so export another member: {SEGMENT}')
                flip_byte(segment, offset)
        renamed = segment.rename(segment.with_suffix('.bak'))
        self.assert_refused(directory, 'is not a WAL file')
        renamed.unlink()
        self.assert_refused(directory, 'has no segment')

    def test_the_directories_of_other_programs_are_refused(self) -> None:
        for archive, text in (('1778173/three-members.tar.xz', 'belongs to lockstepd'),
                              ('d22e892d/three-members.tar.xz', 'belongs to lockstepd'),
                              ('d22e892d/queue/three-members.tar.xz', 'belongs to the service jobs.Queue')):
            with self.subTest(archive), tempfile.TemporaryDirectory() as folder, tarfile.open(RELEASED / archive) as tar:
                tar.extractall(folder, filter='data')
                self.assert_refused(min(Path(folder).rglob('wal')).parent, text)

    def test_a_directory_that_is_in_use_or_missing_is_refused(self) -> None:
        directory = self.unpack('snapshot/killed')
        with (directory / 'LOCK').open('rb') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assert_refused(directory, 'is running; stop it first')
        self.assert_refused(directory / 'missing', 'no such file or directory')
        self.assert_refused(directory / 'state-2', 'is not a directory')
        self.assert_refused(directory / 'wal', 'it has no WAL')

    def test_the_export_is_never_written_into_the_directory(self) -> None:
        directory = self.unpack('snapshot/killed')
        before = contents(directory)
        for arguments in ([directory], [directory, directory / 'state-2'], [directory, directory / 'wal/export'], [directory, '']):
            self.assertEqual(self.run_tool(*arguments).returncode, 2, arguments)
        self.assertEqual(contents(directory), before)
        self.assertEqual(self.run_tool(directory, self.folder / 'missing/export').returncode, 1)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1], verbosity=2)
