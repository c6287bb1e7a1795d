"""Which files came after the last commit that was made without lint.

What stood there is old, wherever it stands now: git sees a move by what two files have in common, also where something else took the old
place, and a copy byte for byte by its id. What was split off an old file, or rewritten for the most part, is new.
"""
import os
import shutil
import subprocess
import tempfile

SINCE = '1778173b62b665b9af97604d76c3d031e49283ae'
# clang-tidy has passed on all new files of this commit, so CI checks only the files that differ from it.
CLANG_TIDY_BASE = 'f0d52912'
# Old files that were moved, and differ too much from their originals for git to see that.
MOVED = {
    'apps/lib/runs/arguments.cc',
    'apps/lib/runs/files.cc',
    'apps/lib/runs/isolated_run.cc',
    'apps/lib/runs/marks.cc',
    'apps/lib/runs/page/data.js',
    'apps/lib/runs/page/main.js',
    'apps/lib/runs/page/page.html',
    'apps/lib/runs/program.cc',
    'apps/lib/runs/report_command.cc',
    'apps/lib/runs/report_page.h',
    'apps/lib/runs/sim_command.cc',
    'apps/lib/runs/trace_commands.cc',
    'apps/lib/runs/up_to_crash.cc',
    'apps/lib/hosting/settings/refusal.h',
    'apps/lib/hosting/settings/values.cc',
    'apps/lockstep/mutation/faults_command.cc',
    'core/etcd/kv/kv_service.h',
    'core/etcd/lease/lease_question.cc',
    'core/etcd/lease/lease_question.h',
    'core/etcd/state/compactor.h',
    'core/node/cluster/join.h',
    'core/peer/peer_question.h',
    'io/real/wal_thread.cc',
    'property_tests/external/differential/command_line.h',
    'property_tests/external/differential/lease_expected.h',
    'property_tests/external/differential/main.cc',
    'property_tests/external/differential/watch_main.cc',
    'property_tests/lint/arrows.py',
    'property_tests/lint/marks.py',
    'property_tests/lint/unity.py',
    'property_tests/properties/serializability/search.h',
    'property_tests/properties/serializability/wire.h',
    'property_tests/properties/worlds/real_world.cc',
    'property_tests/properties/worlds/sim_world.cc',
    'property_tests/support/member.py',
    'sim/etcd/sizes/sizes.h',
    'sim/etcd/text/answer_text.cc',
    'sim/node/sizes/extreme_sizes.h',
    'sim/report/words.h',
}


class NoHistory(Exception):
    """It cannot be said; the text says why."""


def git(root: str, *arguments: str, index: str | None = None, stdin: str = '') -> str:
    environment = dict(os.environ, LC_ALL='C', **({'GIT_INDEX_FILE': index} if index else {}))
    done = subprocess.run(['git', *arguments], cwd=root, env=environment, input=stdin, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise NoHistory(f'git {arguments[0]}: {done.stderr.strip()}')
    return done.stdout


def new_files(root: str, since: str = SINCE) -> list[str]:
    """Their paths from `root`, sorted; including untracked files that git does not ignore."""
    if shutil.which('git') is None:
        raise NoHistory('there is no git')
    if not os.path.exists(os.path.join(root, '.git')):
        raise NoHistory('this is no clone')
    old = {line.split()[2] for line in git(root, 'ls-tree', '-r', since).splitlines()}
    # In a temporary index with all files added, git also detects moves that were made without `git mv`.
    with tempfile.TemporaryDirectory() as folder:
        index = os.path.join(folder, 'index')
        its_own = os.path.join(root, git(root, 'rev-parse', '--git-path', 'index').rstrip('\n'))
        if os.path.exists(its_own):
            shutil.copyfile(its_own, index)
        git(root, 'add', '--intent-to-add', '.', index=index)
        added = git(root, 'diff', '--name-only', '--diff-filter=A', '--find-copies', '-l0', '-z', since, index=index).split('\0')
    paths = sorted(path for path in added if path and os.path.isfile(os.path.join(root, path)))
    ids = git(root, 'hash-object', '--stdin-paths', stdin=''.join(f'{path}\n' for path in paths)).split()
    return [path for path, blob in zip(paths, ids) if blob not in old and path not in MOVED]


def changed_files(root: str, since: str) -> set[str]:
    """The paths whose contents that commit does not have, including untracked files. A file that has only moved is not among them."""
    known = {line.split()[2] for line in git(root, 'ls-tree', '-r', since).splitlines()}
    listed = git(root, 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0')
    paths = [path for path in listed if os.path.isfile(os.path.join(root, path))]
    ids = git(root, 'hash-object', '--stdin-paths', stdin=''.join(f'{path}\n' for path in paths)).split()
    return {path for path, blob in zip(paths, ids) if blob not in known}
