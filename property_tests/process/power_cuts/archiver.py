"""Cuts of the archiver's disk, while the member that it follows keeps running.

The archiver's metrics name the last entry that is durable. After a cut the archive must be sound and restore at least that entry, before
the archiver has had a chance to fetch anything again.
"""
import http.client
import re
import shutil

from property_tests.process.power_cuts.kernel import run
from property_tests.process.power_cuts.members import Node
from property_tests.process.power_cuts.rig import IN_RECOVERY, Command, DataLoss, Rig
from property_tests.process.power_cuts.writer import Writer, write_history
from property_tests.support.member import free_port, metric

TARGETS = {
    'cuts at the open log file': r'/log-[\d-]+\.part$',
    'cuts at a new log file': r'/new-log\.part$',
    'cuts at a base': r'/new-base\.part$',
    'cuts at the directory': r'/archive$',
}
BATCHES_PER_ROUND = 60
RECOVERY_FLUSHES = 6


class Archive:
    def __init__(self, rig: Rig) -> None:
        self.rig = rig
        self.directory = rig.add_disk() / 'archive'
        self.source = Node(rig, 'a', rig.folder / 'source')
        rig.start_outside('source', self.source.command(rig.programs.lockstepd, [self.source], '--enable-log-api'))
        write_history(self.source)
        self.writer = Writer(rig, 'archived')
        self.durable_index = 0
        self.metrics_address = f'127.0.0.1:{free_port()}'
        # With these short times the archiver seals log files, takes bases and removes old files between the cuts.
        self.commands: dict[str, Command] = {'archiver': [
            rig.programs.lockstep, 'archive', 'follow', self.directory, '--endpoints', self.source.client_url,
            '--listen-metrics', self.metrics_address, '--file-time=1s', '--base-interval=1s', '--retention=2s']}

    def read_metric(self, name: str) -> int:
        """Returns 0 if the archiver does not respond."""
        try:
            return int(metric(f'http://{self.metrics_address}', f'lockstep_archive_{name}'))
        except http.client.HTTPException:
            return 0

    def archive_batches(self, count: int) -> None:
        """Writes a few transactions at a time, and waits until the archiver reports them as durable."""
        self.rig.wait_for(lambda: self.read_metric('base_timestamp_seconds'), 'a base')
        for _ in range(count):
            self.writer.check(self.source)
            self.writer.write(self.source, 3)
            applied = int(self.source.call('/v3/maintenance/status')['raftAppliedIndex'])
            self.rig.wait_for(lambda: self.update_durable_index() >= applied, 'the archiver to catch up')

    def update_durable_index(self) -> int:
        self.durable_index = max(self.durable_index, self.read_metric('last_index'))
        return self.durable_index

    def check(self) -> None:
        if not self.durable_index:
            return
        if not list(self.directory.glob('base-*')):
            raise DataLoss(f'the archive has no base, although entry {self.durable_index} was durable')
        lockstep, backup = self.rig.programs.lockstep, self.rig.folder / 'backup.db'
        run(lockstep, 'archive', 'verify', self.directory)
        output = run(lockstep, 'archive', 'restore', self.directory, '--latest', '--output', backup)
        [(index, revision)] = re.findall(r'the state at index (\d+), revision (\d+)', output)
        if int(index) < self.durable_index:
            raise DataLoss(f'the archive ends at entry {index}, although entry {self.durable_index} was durable')

        copy = Node(self.rig, 'b', self.rig.folder / 'copy')
        run(lockstep, 'snapshot', 'restore', backup, *copy.identity_flags([copy]))
        with self.rig.start_outside('copy', copy.command(self.rig.programs.lockstepd, [copy])):
            copy.check_state(int(revision), self.source.state_at(int(revision)))
        shutil.rmtree(copy.data)
        backup.unlink()

    def check_continuation(self) -> None:
        """The archiver must continue its first history, without a gap and without finding a damaged file."""
        self.rig.start(self.commands)
        self.archive_batches(1)
        found = {name: self.read_metric(name) for name in ('history', 'gaps_total', 'damaged_files_total')}
        assert found == {'history': 1, 'gaps_total': 0, 'damaged_files_total': 0}, found

    def cut_start(self) -> bool:
        flush = self.rig.draw.randint(1, RECOVERY_FLUSHES)
        return self.rig.cut(flush, start=self.commands, clients=[lambda: self.archive_batches(1)]).is_inside


def cut_archiver(rig: Rig) -> None:
    archive = Archive(rig)
    archive.cut_start()
    archive.check_continuation()
    if rig.ignores_flushes:
        rig.sync()  # The control then loses only the last entries, which is harder to notice than the loss of the whole archive.
    for _ in rig.rounds(*TARGETS, IN_RECOVERY):
        target = min(TARGETS, key=lambda name: rig.counts[name])
        cut = rig.cut(rig.draw.randint(1, 20), clients=[lambda: archive.archive_batches(BATCHES_PER_ROUND)], awaited_file=TARGETS[target])
        rig.counts[target] += cut.is_inside
        archive.check()
        if rig.draw.random() < 0.5:
            rig.counts[IN_RECOVERY] += archive.cut_start()
            archive.check()
        archive.check_continuation()
    rig.counts['archived entries'] = archive.durable_index
