"""Which files have changed, and which tests they can affect.

A test depends on the files in its command line, on the inputs of the targets that it needs, and on what all of those refer to. This is
read from the sources and from ninja's rules, so it needs no earlier build.
"""
import os
import re
import subprocess
from collections import defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path

from builds import Test

# A unity file includes its sources in angle brackets, by their absolute paths.
INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">]+)[">]', re.MULTILINE)
IMPORT = re.compile(r'^\s*(?:from ([\w.]+) import (\w+(?:, \w+)*)?|import ([\w.]+))', re.MULTILINE)
FILE_NAME = re.compile(r'[\w.-]+\.\w+')
CPP_SUFFIXES = ('.h', '.cc', '.cpp', '.inc')
BUILD_FILES = ('meson.build', 'meson_options.txt')


def git_paths(root: Path, *arguments: str) -> set[str]:
    """Raises ValueError with git's message."""
    done = subprocess.run(['git', arguments[0], '-z', *arguments[1:]], cwd=root, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ValueError(done.stderr.strip())
    return set(done.stdout.split('\0')) - {''}


def changed_files(root: Path, since: str) -> set[str]:
    """The paths that differ from that commit, including deleted and untracked files."""
    untracked = git_paths(root, 'ls-files', '--others', '--exclude-standard')
    return git_paths(root, 'diff', '--name-only', '--no-renames', since, '--') | untracked


class Dependencies:
    """All paths are relative to the root of the tree."""

    def __init__(self, root: Path, build: Path, files: Iterable[str]) -> None:
        self._root = root
        self._build = build
        self._files = set(files)
        self._by_name: dict[str, list[str]] = defaultdict(list)
        for path in self._files:
            self._by_name[os.path.basename(path)].append(path)
        self._references: dict[str, list[str]] = {}
        self._of_target: dict[str, set[str]] = {}

    def of_test(self, test: Test) -> set[str]:
        found: set[str] = set()
        for target in test.targets:
            found |= self._inputs(target)
        named = {self._relative(word) for word in test.command if word.startswith(('/', '../'))}
        if '.' in named:
            return self._files  # it reads the whole tree
        folders = tuple(f'{path}/' for path in named)
        return found | self._closure(named) | {path for path in self._files if path.startswith(folders)}

    def _relative(self, path: str) -> str:
        """`path` is absolute, or relative to the build directory."""
        return os.path.relpath(self._build / path, self._root)

    def _inputs(self, target: str) -> set[str]:
        if target not in self._of_target:
            listed = subprocess.check_output(['ninja', '-C', self._build, '-t', 'inputs', target], text=True)
            self._of_target[target] = self._closure(map(self._relative, listed.splitlines()))
        return self._of_target[target]

    def _closure(self, paths: Iterable[str]) -> set[str]:
        found: set[str] = set()
        waiting = list(paths)
        while waiting:
            path = waiting.pop()
            if path not in found:
                found.add(path)
                if path not in self._references:
                    self._references[path] = self._read_references(path)
                waiting += self._references[path]
        return found

    def _imported(self, script: str, folder: str) -> list[str]:
        """A module lies beside the script, or is named from the root. `from a import b` may name the module `a.b`."""
        modules: list[str] = []
        for source, names, plain in IMPORT.findall(script):
            modules += [plain] if plain else [source, *(f'{source}.{name}' for name in names.split(', '))]
        stems = [os.path.join(base, module.lstrip('.').replace('.', '/')) for module in modules for base in (folder, '')]
        return [path for stem in stems for path in (f'{stem}.py', f'{stem}/__init__.py') if path in self._files]

    def _read_references(self, path: str) -> list[str]:
        file = self._root / path
        if not path.endswith((*CPP_SUFFIXES, '.py')) or not file.is_file():
            return []
        text = file.read_text(encoding='utf-8', errors='replace')
        if path.endswith('.py'):
            # Scripts build file names at run time, so any file of that name counts.
            named = [other for name in set(FILE_NAME.findall(text)) for other in self._by_name.get(name, [])]
            return named + self._imported(text, os.path.dirname(path))
        candidates = (os.path.relpath(folder / name, self._root) for name in INCLUDE.findall(text) for folder in (self._root, file.parent))
        # A unity file may include a generated source, which includes files of the tree.
        return [other for other in candidates if other in self._files or (other.endswith('.cc') and (self._root / other).is_file())]


def affected(tests: Sequence[Test], dependencies: Dependencies, changed: set[str]) -> list[Test]:
    if any(os.path.basename(path) in BUILD_FILES for path in changed):
        return list(tests)  # it may have changed the flags or the arguments of any test
    return [test for test in tests if not changed.isdisjoint(dependencies.of_test(test))]


def nearest(tests: Sequence[Test], changed: set[str]) -> list[Test]:
    """The unit test programs that are built in the folder of a changed file, or else in the closest folder above it."""
    by_folder: dict[Path, list[Test]] = defaultdict(list)
    for test in tests:
        if test.suite == '' and test.targets and len(test.command) == 1:
            by_folder[Path(test.targets[0]).parent].append(test)
    closest = {next((folder for folder in Path(path).parents if folder in by_folder), None) for path in changed}
    return [test for folder, there in by_folder.items() if folder in closest for test in there]


def case_filter(programs: Sequence[Test], changed: set[str]) -> tuple[str, ...]:
    """If the changes lie in subfolders of these programs, doctest's option that selects the test cases of those subfolders."""
    folders = {Path(path).parent for path in changed}
    if any(Path(program.targets[0]).parent in folders for program in programs):
        return ()
    return ('--source-file=' + ','.join(f'*/{folder}/*' for folder in sorted(folders)),)
