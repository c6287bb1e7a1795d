#!/usr/bin/python3
"""Today's build applies the failed work that the releases have recorded, and reaches their state hashes (traces/released/README.md).

usage: work_test.py DATA WORKD [TEST...]
"""
import json
import subprocess
import sys
import tarfile
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from property_tests.compat.data.work_member import WorkMember, step
from property_tests.support.member import metric, wait_until

DATA, WORKD = (Path(path).resolve() for path in sys.argv[1:3])
RECORDING_COUNT = 9
ARCHIVE_COUNT = 4
OUTCOMES_LEVEL = 23  # work can be retried from this level on
AUTOMATIC = '--upgrade-finalization=automatic'


class ReleasedWork(unittest.TestCase):
    def unpack(self, recording: Path) -> Path:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with tarfile.open(recording) as packed:
            packed.extractall(folder)
        return folder

    def recordings(self) -> Iterator[tuple[str, Path]]:
        paths = sorted(DATA.glob('*/failed-work/*.tar.xz'))
        self.assertEqual(len(paths), RECORDING_COUNT)
        return ((str(path.relative_to(DATA)), self.unpack(path)) for path in paths)

    def check_member(self, member: WorkMember, expected: Any) -> None:
        # It has a hash only for the entries that it has applied itself. Those stay the same when the feature level rises afterwards.
        hashes = member.hashes()
        self.assertEqual({index: hashes.get(index) for index in expected['hashes']}, expected['hashes'])

        # Work that was pending may have added rows since.
        rows = member.state().rows
        self.assertEqual({name: rows.get(name) for name in expected['rows']}, expected['rows'])
        failed = [[work.id, work.handler] for work in member.crashes().failed]
        self.assertEqual([work for work in expected['failed'] if work not in failed], [])

        member.run(step('PUT', 'after', 'the upgrade'))
        self.assertEqual(member.state().rows['after'], 'the upgrade')

    def test_killed_members(self) -> None:
        for name, folder in self.recordings():
            member = WorkMember(folder)
            with self.subTest(name), member.spawn(WORKD, AUTOMATIC) as process:
                process.wait_for_log()
                self.check_member(member, json.loads((folder / 'expected.json').read_bytes()))

    def test_archives(self) -> None:
        archived = [(name, folder) for name, folder in self.recordings() if (folder / 'archive').exists()]
        self.assertEqual(len(archived), ARCHIVE_COUNT)
        for name, folder in archived:
            with self.subTest(name):
                done = subprocess.run([WORKD, 'archive', 'verify', 'archive'], cwd=folder, capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertIn('The state equals the members', done.stdout + done.stderr)

    def test_the_listed_work_of_the_fifth_release_can_be_retried(self) -> None:
        member = WorkMember(self.unpack(DATA / 'c1a1efbd/failed-work/failures.tar.xz'))
        self.enterContext(member.spawn(WORKD, AUTOMATIC)).wait_for_log()
        names = {f'{action} {cause} at 19' for action in ('SET', 'START', 'SEND') for cause in ('throws', 'crashes')}
        self.assertFalse(names & set(member.state().rows))

        wait_until(lambda: metric(member.client_url, 'lockstep_feature_level') >= OUTCOMES_LEVEL, 'the finalization')
        wait_until(lambda: not member.crashes().handlers, 'this build to enable the handlers')
        member.run(*(step('PLAN', name, 'succeed') for name in names))
        for work in member.crashes().failed:
            member.retry_work(work.id)
        self.assertLessEqual(names, set(member.state().rows))
        self.assertFalse(member.crashes().failed)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
