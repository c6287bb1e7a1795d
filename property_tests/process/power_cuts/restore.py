"""Cuts during `lockstep snapshot restore`, and in the first start of the restored member.

A restore that has reported success must be complete. An interrupted one is complete too, or has stored nothing, or leaves a directory
that a member refuses. A member must never serve a part of the backup.
"""
from property_tests.process.power_cuts.kernel import run
from property_tests.process.power_cuts.members import Members, Node
from property_tests.process.power_cuts.rig import IN_RECOVERY, Command, DataLoss, Rig
from property_tests.process.power_cuts.writer import write_history
from property_tests.support.member import READY

IN_RESTORE = 'cuts that left an unfinished restore'


def cut_command(rig: Rig, command: Command, flush: int | None) -> tuple[bool, int]:
    """Cuts the power at this flush, or when the command has ended. Returns whether it has succeeded, and the number of flushes."""
    has_succeeded = False

    def wait_for_success() -> None:
        nonlocal has_succeeded
        has_succeeded = rig.wait_for(lambda: rig.processes['tool'].poll() == 0, 'the end of the command')

    cut = rig.cut(flush, start={'tool': command}, clients=[wait_for_success])
    return has_succeeded, cut.flush_count


def check_incomplete_directory(rig: Rig, members: Members) -> None:
    [node] = members.nodes
    if not (node.data / 'unfinished-restore').exists():
        assert not list(node.data.glob('store-*')), 'a store without a WAL is not marked as an unfinished restore'
        return
    rig.counts[IN_RESTORE] += 1
    rig.start(members.commands)
    process = rig.processes[node.name]
    assert not process.logs_before_exit(READY), 'a member serves an unfinished restore'
    assert process.returncode > 0 and 'restore' in process.output(), f'the refusal does not name the restore:\n{process.output()}'


def cut_restores(rig: Rig, has_wal_disks: bool = False) -> None:
    members = Members(rig, 1, has_wal_disks)
    [node] = members.nodes
    source = Node(rig, 'b', rig.folder / 'source')
    backup = rig.folder / 'backup.db'
    with rig.start_outside('source', source.command(rig.programs.lockstepd, [source])):
        revision = write_history(source)
        expected = source.state_at(revision)
        run(rig.programs.lockstep, 'snapshot', 'save', backup, '--endpoints', source.client_url)
    command: Command = [rig.programs.lockstep, 'snapshot', 'restore', backup, *node.identity_flags([node])]

    def run_round(flush: int | None) -> int:
        members.reset()
        has_succeeded, flush_count = cut_command(rig, command, flush)
        if not (node.data / 'wal').exists():
            if has_succeeded:
                raise DataLoss('the restore has reported success, but the data directory has no WAL')
            check_incomplete_directory(rig, members)
            # The operator deletes the remains, and restores again.
            members.reset()
            run(*command)
        members.cut_recovery()
        members.start()
        node.check_state(revision, expected)
        return flush_count

    for flush in rig.spread_flushes(run_round(None), IN_RESTORE, IN_RECOVERY):
        run_round(flush)
