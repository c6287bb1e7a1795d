#!/usr/bin/python3
"""Records failed work with the releases, for work_test.py (traces/released/README.md).

usage: record.py OUTPUT RECORDING...

A RECORDING is a name in RECORDINGS, such as 2f2f7b1f/failures. It becomes the file OUTPUT/2f2f7b1f/failed-work/failures.tar.xz.
The releases are built from git, unless variables such as BUILT_2f2f7b1f_WORKD name their programs.
"""
import contextlib
import functools
import json
import re
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from property_tests import ROOT
from property_tests.compat.data.recorder import LISTS_FAILED_WORK, SKIPS_CRASHES, Recorder
from property_tests.compat.data.work_member import CRASHES, WorkMember, call, step
from property_tests.compat.upgrade.releases import build_released
from property_tests.process.archive.archive_rig import command
from property_tests.process.service.rig import OPENER, messages_of
from property_tests.support.member import metric, wait_until

EDITS = messages_of(ROOT / 'core/service/evolution/edits.proto')
NEWEST = '2f2f7b1f'  # its tool saves the backups and follows the logs of all releases
MANUAL = '--upgrade-finalization=manual'
HAS_KEYS = 19
PARKS_FAILED_WORK = 20
FAILED_WORK_MAX = 1000
FAILED_WORK_BYTES_MAX = 256 << 10
FILL_BYTES_MAX = 256 << 10
KEY_LIFETIME_MS = 2000
BUILDS = tempfile.TemporaryDirectory()


@functools.cache
def workd(commit: str) -> Path:
    return build_released(ROOT, commit, Path(BUILDS.name, commit), 'workd/workd', Path(__file__).with_name('workd'))


@functools.cache
def tool(commit: str = NEWEST) -> Path:
    return build_released(ROOT, commit, Path(BUILDS.name, commit), 'apps/lockstep/lockstep', Path(__file__).with_name('workd'))


# --- episodes: each works at every feature level that has its features ---

def post(member: Recorder, path: str, **request: str) -> Any:
    member.keep_young()
    with OPENER.open(member.client_url + path, json.dumps(request).encode()) as response:
        return json.load(response)


def wait_for_level(member: Recorder, level: int) -> None:
    member.wait_for(lambda: metric(member.client_url, 'lockstep_feature_level') == level, f'level {level}')
    member.level = level


def begin(member: Recorder, commit: str) -> None:
    member.start(workd(commit))
    member.write(*(step('PLAN', plan, plan) for plan in ('throw', 'wait', 'shrink')))


def write_rows(member: Recorder) -> None:
    """The order of fields, and the text of an exception in the stored responses, depend on the level."""
    name = f'level {member.level}'
    member.write(step('NOTE', name))
    for number in range(6):
        member.write(step('PUT', name, str(number)))
        member.settle(50)
    session = (('lockstep-session', post(member, '/lockstep.Sessions/Open')['id']), ('lockstep-sequence', '1'))
    assert not member.attempt(lambda: member.run(step('PERFORM', 'throw'), metadata=session))
    if member.level < HAS_KEYS:
        return
    member.wait_for(lambda: member.attempt(lambda: member.run(step('PUT', name, 'key'), metadata=(('idempotency-key', name),))), 'keys')
    assert not member.attempt(lambda: member.run(step('PERFORM', 'throw'), metadata=(('idempotency-key', name + ' throws'),)))
    member.settle(2 * KEY_LIFETIME_MS)  # the keys expire


def wait_for_results(member: Recorder) -> None:
    def parked_count() -> int:
        return len(member.failed('requests')) if member.level >= PARKS_FAILED_WORK else 0
    member.wait_for(lambda: member.state().request_count == parked_count(), 'the results')


def throw_in(member: Recorder, action: str, name: str) -> None:
    member.write(step('PLAN', name, 'throw'), step(action, name))
    member.settle()
    wait_for_results(member)
    if member.level >= PARKS_FAILED_WORK:
        member.enable_handlers()


def fail_work(member: Recorder) -> None:
    if member.level < SKIPS_CRASHES:
        throw_in(member, 'SET', 'throws')
        return
    for action in ('SET', 'START', 'SEND'):
        throw_in(member, action, f'{action} throws at {member.level}')
        name = f'{action} crashes at {member.level}'
        with member.crash_in(name):
            member.write(step(action, name))
        member.enable_handlers()
    with member.crash_in('call'):
        member.write(step('PERFORM', 'call'))


def disable_timers(member: Recorder) -> None:
    for name in ('first crash', 'second crash'):
        with member.crash_in(name):
            member.write(step('SET', name))
    member.write(step('SET', f'disabled at {member.level}'))
    member.settle()


def retry(member: Recorder, work: Any) -> bool:
    return member.administer('RetryWork', CRASHES.FailedWorkRequest(id=work.id))


def discard(member: Recorder, work_id: int) -> bool:
    return member.administer('DiscardWork', CRASHES.FailedWorkRequest(id=work_id))


def failed_work(member: Recorder, action: str, name: str) -> Any:
    """Returns the new item in the list of failed work."""
    known = {work.id for work in member.failed()}
    throw_in(member, action, name)
    [work] = (work for work in member.failed() if work.id not in known)
    return work


def repair_work(member: Recorder) -> None:
    for action in ('SET', 'START', 'SEND'):
        name = f'{action} is retried'
        work = failed_work(member, action, name)
        assert not retry(member, work)
        member.enable_handlers()
        with member.crash_in(name):
            retry(member, work)
        member.write(step('PLAN', name, 'succeed'))
        member.enable_handlers()
        assert retry(member, work)

    repeats = failed_work(member, 'SET', 'repeats')
    member.write(step('PLAN', 'repeats', 'repeat'))
    assert retry(member, repeats)
    for action in ('SET', 'CANCEL'):
        failed_work(member, 'SET', f'gets {action}')
        member.write(step(action, f'gets {action}', delay_ms=10**9))
    discarded = failed_work(member, 'SET', 'is discarded')
    assert discard(member, discarded.id)
    assert not discard(member, discarded.id)


def fail_hooks(member: Recorder) -> None:
    """The hook of a version runs after its index has begun to fill."""
    member.write(step('PLAN', f'hook{member.version + 1}', 'wait'))
    member.raise_version()
    member.settle(200)

    hook = f'hook{member.version + 1}'
    member.write(step('PLAN', hook, 'throw'))
    member.raise_version()
    member.settle(200)
    member.write(step('PLAN', hook, 'succeed'))
    if member.level >= LISTS_FAILED_WORK:
        assert retry(member, member.failed(f'on_version({member.version})')[0])
        member.enable_handlers()

    hook = f'hook{member.version + 1}'
    with member.crash_in(hook):
        member.raise_version()
    if member.level >= LISTS_FAILED_WORK:
        [crashed] = member.failed(f'on_version({member.version})')
        with member.crash_in(hook):
            retry(member, crashed)
        assert not retry(member, crashed)  # it is disabled now
    member.enable_handlers()
    member.settle(200)


def fill_index(member: Recorder) -> None:
    """The steps of a fill end at other rows if its keys count, and it stops at a row for which its function throws."""
    long_names = [f'{number}'.ljust(FILL_BYTES_MAX // 2, '-') for number in range(8)]
    index = f'index{member.version + 1}'
    member.write(*(step('PUT', name, 'long') for name in long_names), step('PUT', 'unfit', f'not for {index}'))
    member.raise_version()
    member.settle(500)
    if member.level >= PARKS_FAILED_WORK:
        member.wait_for(lambda: any(work.kind == 'index' for work in member.crashes().unfinished), 'the failure of the fill')
    member.write(*(step('ERASE', name) for name in [*long_names, 'unfit']))
    if member.level >= PARKS_FAILED_WORK:
        member.enable_handlers()
        member.settle(200)


def stop_fill(member: Recorder) -> None:
    """All kinds of work then wait for the index. Below level 17 it stays incomplete."""
    waits_later = failed_work(member, 'SET', 'waits later') if member.level >= LISTS_FAILED_WORK else None
    index = f'index{member.version + 1}'
    member.write(step('PLAN', f'hook{member.version + 1}', 'wait'), step('PUT', index, f'crashes {index}'))
    with member.crash_in(index):
        member.raise_version()
    member.write(step('PLAN', 'result waits', 'wait'), step('SEND', 'result waits'), step('SET', 'wait/timer'), step('START', 'wait/task'))
    member.settle(300)
    member.write(step('PLAN', 'result waits', 'succeed'))
    wait_for_results(member)
    if waits_later is None:
        return

    member.write(step('PLAN', 'waits later', 'wait'))
    assert not retry(member, waits_later)
    for hook in member.failed(f'on_version({member.version})'):
        assert not retry(member, hook)
    member.enable_handlers()
    member.wait_for(lambda: {'wait/timer', 'wait/task', f'hook{member.version}'} <= set(member.state().rows), 'the waiting work')


def set_alarm(member: Recorder, action: str, alarm: str) -> None:
    member_id = post(member, '/v3/maintenance/status')['header']['member_id']
    post(member, '/v3/maintenance/alarm', action=action, alarm=alarm, memberID=member_id)


def write_during_alarm(member: Recorder) -> None:
    """Below level 16 only more rows count as growth."""
    member.write(step('PUT', 'grows', 'x'), step('PUT', 'shrinks', 'x' * 100))
    set_alarm(member, 'ACTIVATE', 'NOSPACE')
    assert not member.attempt(lambda: member.run(step('PUT', 'refused', 'x')))
    member.attempt(lambda: member.run(step('PUT', 'grows', 'x' * 100)))
    member.attempt(lambda: member.run(step('ERASE', 'shrinks'), step('PUT', 'a', ''), step('PUT', 'b', '')))
    set_alarm(member, 'DEACTIVATE', 'NOSPACE')


def work_in_full_store(member: Recorder) -> None:
    prefix = f'full at {member.level} in {member.fence_count} '
    steps = [step('PUT', f'shrink/{prefix}{action}', 'x' * 100) for action in ('SET', 'SEND')]
    for name in (f'shrink/{prefix}', prefix + 'grows ' * 20):
        steps.append(step('SET', name + 'SET', delay_ms=1000))
        if member.level >= SKIPS_CRASHES:
            steps.append(step('SEND', name + 'SEND'))
    flags = member.flags
    (member.folder / 'unreachable').touch()
    member.write(*steps)
    member.start(member.program, *flags, '--quota-backend-bytes=1')
    (member.folder / 'unreachable').unlink()
    member.wait_for(lambda: f'shrink/{prefix}SET' not in member.state().rows, 'the timer that frees space')
    member.attempt(lambda: member.run(step('PUT', 'refused', 'x')))
    member.start(member.program, *flags)
    set_alarm(member, 'DEACTIVATE', 'NOSPACE')
    member.settle()
    wait_for_results(member)


def lose_work(member: Recorder) -> None:
    """The list of levels 17 to 19 has limits, which do not apply to hooks."""
    member.write(*(step('SET', 'throw/'.ljust(size, '-')) for size in (FAILED_WORK_BYTES_MAX, FAILED_WORK_BYTES_MAX + 1)))
    member.settle()
    assert discard(member, 0)
    assert discard(member, member.failed()[0].id)
    names = [f'throw/{number}' for number in range(FAILED_WORK_MAX + 2)]
    member.write(*(step('SET', name) for name in names))
    member.settle()
    member.write(step('PLAN', f'hook{member.version + 1}', 'throw'))
    member.raise_version()
    member.write(*(step('CANCEL', name) for name in names))


def edit_rows(member: Recorder) -> None:
    """The second edit expects a row to have a value that it does not have. That counts only from level 21 on."""
    flags = member.flags
    member.start(member.program, *flags, '--enable-edit')
    schema = command(member.program, 'dump', '--endpoints', member.client_url, '--table=$schema')
    request = EDITS.EditRequest(schema_hash=int(re.findall(r'build ([0-9a-f]+)', schema)[-1], 16))

    def edit(key: str) -> bool:
        del request.rows[:]
        request.rows.add(table='rows', key=f'{key} {member.fence_count}'.encode(), value=b'edited')
        return member.attempt(lambda: call(member.client_port, '/lockstep.Edits/Apply', request.SerializeToString()))

    assert edit('edited')
    request.kept_rows.add(table='plans', key=b'throw', expected_digest=b'stale')
    assert edit('edited despite a change') == (member.level <= PARKS_FAILED_WORK)
    member.start(member.program, *flags)


# --- recordings ---

def failures(commit: str, member: Recorder) -> None:
    """Everything that can fail in a new cluster of this release."""
    begin(member, commit)
    has_all_work = member.level >= SKIPS_CRASHES
    with member.archived(tool()) if has_all_work else contextlib.nullcontext():
        write_rows(member)
        fail_work(member)
        write_during_alarm(member)
        work_in_full_store(member)
        if not has_all_work:
            return
        fail_hooks(member)
        fill_index(member)
        if member.level >= LISTS_FAILED_WORK:
            repair_work(member)
            edit_rows(member)
        stop_fill(member)
        disable_timers(member)


def lost_work(member: Recorder) -> None:
    begin(member, 'c1a1efbd')
    with member.archived(tool()):
        lose_work(member)


def restore_held(commit: str, *members: WorkMember) -> None:
    """Restores a backup that has skipped entries and failed work."""
    backup = members[0].folder.with_name('backup')
    with Recorder(backup.with_name('source')) as source:
        begin(source, commit)
        fail_work(source)
        source.write(step('SET', 'held since the backup', delay_ms=1000))
        source.save(tool(), backup)
    cluster = ','.join(f'{member.name}={member.peer_url}' for member in members)
    for member in members:
        member.folder.mkdir(exist_ok=True)
        command(tool(commit), 'snapshot', 'restore', backup, '--hold', '--data-dir', member.folder / 'member', '--name', member.name,
                '--initial-cluster', cluster, '--initial-advertise-peer-urls', member.peer_url)


def hold_work(member: Recorder) -> None:
    """No fence passes during a hold, so this counts entries."""
    applied = 'etcd_server_proposals_applied_total'
    member.write(step('SET', 'held'), step('START', 'held task'), step('SEND', 'held request'), step('SET', 'held later', delay_ms=1200))
    wanted = metric(member.client_url, applied) + 2
    member.wait_for(lambda: metric(member.client_url, applied) >= wanted, 'two ticks')


def release_work(member: Recorder) -> None:
    member.wait_for(lambda: member.administer('Release', CRASHES.ReleaseWorkRequest()), 'the release')
    member.settle()
    wait_for_results(member)


def has_removed(member: Recorder, leaving: WorkMember) -> bool:
    with contextlib.suppress(OSError):
        ids = [one['ID'] for one in post(member, '/v3/cluster/member/list')['members'] if one['peerURLs'] == [leaving.peer_url]]
        if not ids:
            return True
        post(member, '/v3/cluster/member/remove', ID=ids[0])
    return False


def restored(commit: str, member: Recorder) -> None:
    restore_held(commit, member)
    member.start(workd(commit))
    hold_work(member)
    release_work(member)


def restored_at_level_1(member: Recorder) -> None:
    """A cluster that c1a1efbd has restored stays at the first level while one of its founders is silent."""
    program = workd('c1a1efbd')
    other, silent = (WorkMember(member.folder.with_name(name), name) for name in 'bc')
    founders = (member, other, silent)
    restore_held('c1a1efbd', *founders)
    with contextlib.ExitStack() as processes:
        for founder in founders:
            processes.enter_context(founder.spawn(program, '--election-timeout=50000'))
        wait_until(lambda: all(len(list(one.folder.glob('member/seen-peers/*'))) >= 2 for one in founders), 'the founders to meet')

    flags = ('--strict-reconfig-check=false', '--heartbeat-interval=50', '--election-timeout=250')
    with other.spawn(program, *flags):
        member.start(program, *flags)
        assert member.level == 1
        hold_work(member)
        for leaving in (silent, other):
            member.wait_for(functools.partial(has_removed, member, leaving), f'the removal of {leaving.name}')
    wait_for_level(member, 19)
    release_work(member)


def upgraded(member: Recorder) -> None:
    """One log goes through the levels 10, 15, 19 and 22. With manual finalization, 2f2f7b1f also proposes commands at 15 and 19."""
    begin(member, 'bbeee1ff')
    write_rows(member)
    fail_work(member)

    member.start(workd('d22e892d'))
    wait_for_level(member, 15)
    write_rows(member)
    set_alarm(member, 'ACTIVATE', 'CORRUPT')
    member.raise_version()
    set_alarm(member, 'DEACTIVATE', 'CORRUPT')
    stop_fill(member)
    member.start(workd(NEWEST), MANUAL)
    work_in_full_store(member)

    member.start(workd('c1a1efbd'))
    wait_for_level(member, 19)
    member.wait_for(lambda: 'wait/timer' in member.state().rows, 'the end of the fill')
    write_rows(member)
    for action in ('SET', 'START', 'SEND'):
        throw_in(member, action, f'{action} is listed')
    member.write(step('PLAN', 'SEND is listed', 'succeed'))
    set_alarm(member, 'ACTIVATE', 'CORRUPT')
    assert not retry(member, member.failed('requests')[0])
    set_alarm(member, 'DEACTIVATE', 'CORRUPT')
    member.start(workd(NEWEST), MANUAL)
    edit_rows(member)

    member.start(workd(NEWEST))
    wait_for_level(member, 22)
    timer, task, result = member.failed()
    assert not retry(member, timer)
    assert retry(member, result)
    assert discard(member, task.id)


RECORDINGS: dict[str, Callable[[Recorder], None]] = {
    **{f'{commit}/failures': functools.partial(failures, commit) for commit in ('bbeee1ff', 'd22e892d', 'c1a1efbd', '2f2f7b1f')},
    **{f'{commit}/restored': functools.partial(restored, commit) for commit in ('c1a1efbd', '2f2f7b1f')},
    'c1a1efbd/lost': lost_work,
    'c1a1efbd/restored-at-level-1': restored_at_level_1,
    '2f2f7b1f/upgraded': upgraded,
}


def main(output: str, *names: str) -> None:
    for name in names:
        commit, title = name.split('/')
        with tempfile.TemporaryDirectory() as folder, Recorder(Path(folder, title)) as member:
            RECORDINGS[name](member)
            member.pack(Path(output, commit, 'failed-work', title + '.tar.xz'))


if __name__ == '__main__':
    with BUILDS:
        main(*sys.argv[1:])
