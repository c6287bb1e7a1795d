"""clang-tidy for new C++ files, and Clang for changed ones, with the flags that a build directory has for them.

Nearly all of its time goes into what files include: sixteen seconds for one of core/etcd, and twenty for twenty-four. So all of a
target are read as one, which they may be (docs/decisions/0007-unity-builds.md). Only what it says of new files counts.
"""
import concurrent.futures
import functools
import json
import os
import re
import subprocess
import tempfile
from dataclasses import dataclass

PROGRAM = 'clang-tidy-22'
COMPILER = 'clang++-22'
CLANG_COMMAND = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../.ci/clang.sh')
# The flags are those of a build with GCC, so they lack what meson.build adds for Clang.
DEPENDENCY_WARNINGS = ('-Wno-nullability-extension', '-Wno-c2y-extensions', '-Wno-deprecated-declarations')
DOCTEST_COUNTER = '-DDOCTEST_COUNTER=__COUNTER__'


@dataclass(frozen=True)
class Target:
    """Something that the build makes: the flags of its sources, whose paths are from the root."""
    flags: tuple[str, ...]
    sources: tuple[str, ...]


def sources_of(part: dict[str, list[str]]) -> list[str]:
    """Of one part of a target, as meson describes it. A unity build compiles files that include the sources."""
    sources = list(part['sources'])
    for generated in part['generated_sources']:
        if re.search(r'-unity\d+\.cpp$', generated):
            with open(generated, encoding='utf-8') as file:
                sources += re.findall(r'^#include *[<"](.*)[">]$', file.read(), re.MULTILINE)
    return sources


@functools.cache
def standard_library_flags() -> tuple[str, ...]:
    """By itself, Clang would read the headers of the distribution's GCC."""
    return tuple(word for word in subprocess.check_output(CLANG_COMMAND, text=True).split() if word.startswith('--gcc-install-dir='))


def read_targets(root: str, build: str) -> list[Target]:
    with open(os.path.join(build, 'meson-info', 'intro-targets.json'), encoding='utf-8') as file:
        parts = [part for target in json.load(file) for part in target['target_sources'] if part.get('language') == 'cpp']
    return [Target(tuple(part['parameters']), tuple(os.path.relpath(source, root) for source in sources_of(part))) for part in parts]


def generate_headers(build: str) -> None:
    """A file of a target that has not been built yet may include protoc's headers."""
    if os.path.exists(os.path.join(build, 'build.ninja')):
        outputs = subprocess.check_output(['ninja', '-C', build, '-t', 'targets', 'rule', 'CUSTOM_COMMAND'], text=True).splitlines()
        subprocess.run(['ninja', '-C', build, *(path for path in outputs if path.endswith('.pb.h'))], stdout=subprocess.DEVNULL, check=True)


def target_of(path: str, targets: list[Target]) -> Target:
    """The target of `path`, or of its .cc if it is a header. For a file in no target, one that compiles its neighbours."""
    own = os.path.splitext(path)[0] + '.cc'
    is_test = 'test' in os.path.basename(path)

    def nearness(target: Target) -> tuple[bool, int, bool]:
        common = max((len(os.path.commonpath([os.path.dirname(path), os.path.dirname(source)])) for source in target.sources), default=-1)
        return own in target.sources, common, any('test' in os.path.basename(source) for source in target.sources) == is_test
    return max(targets, key=nearness)


def together(paths: list[str], targets: list[Target]) -> dict[Target, list[str]]:
    """What is read as one. Headers come first, so that none gets its includes from a source."""
    groups: dict[Target, list[str]] = {}
    for path in sorted(paths, key=lambda path: (not path.endswith('.h'), path)):
        target = target_of(path, targets)
        if path.endswith('.cc') and path not in target.sources:
            target = Target(target.flags, (path,))  # it only borrows the flags, and may be another program
        groups.setdefault(target, []).append(path)
    return groups


def check(root: str, build: str, paths: list[str]) -> list[str]:
    """What clang-tidy says of them."""
    generate_headers(build)
    with tempfile.TemporaryDirectory() as folder:
        def run_clang_tidy(number: int, target: Target, members: list[str]) -> str:
            whole = os.path.join(folder, f'{number}.cc')
            with open(whole, 'w', encoding='utf-8') as file:
                file.writelines(f'#include "{os.path.join(root, path)}"\n' for path in members)
            only = json.dumps([{'name': os.path.join(root, path)} for path in members])
            command = [PROGRAM, '--quiet', f'--config-file={root}/.clang-tidy', '--header-filter=.*', f'--line-filter={only}', whole, '--',
                       *standard_library_flags(), DOCTEST_COUNTER,
                       # Warnings are the compiler's, and may be another's than Clang's.
                       *(flag for flag in target.flags if not flag.startswith('-W'))]
            done = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False)
            return done.stdout + (done.stderr if done.returncode != 0 and not done.stdout else '')

        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            groups = together(paths, read_targets(root, build))
            outputs = pool.map(run_clang_tidy, range(len(groups)), groups.keys(), groups.values())
            return [text.replace(root + os.sep, '') for text in outputs if text]


def compile_alone(root: str, build: str, paths: list[str]) -> list[str]:
    """Clang's errors and warnings for each file by itself. That also finds an include that only a neighbour in a unity build supplies."""
    generate_headers(build)
    targets = read_targets(root, build)

    def compile_one(path: str) -> str:
        command = [COMPILER, *standard_library_flags(), *target_of(path, targets).flags, '-Werror', *DEPENDENCY_WARNINGS,
                   '-Wno-unknown-warning-option', '-fno-color-diagnostics', '-fsyntax-only', '-xc++', '-']
        source = f'#include "{os.path.join(root, path)}"\n'
        done = subprocess.run(command, input=source, cwd=build, capture_output=True, text=True, check=False)
        return done.stderr.replace(root + os.sep, '') if done.returncode != 0 else ''

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [text for text in pool.map(compile_one, paths) if text]
