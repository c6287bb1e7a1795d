#!/usr/bin/env python3
"""Links a program again, with static libraries in place of shared ones. It runs in the build directory.

usage: relink.py all|debian OUTPUT PROGRAM [OBJECT...]

It changes the command that linked PROGRAM, so OUTPUT has the same code. OUTPUT.archives lists the system's archives that the linker read.
"""
import os
import shlex
import subprocess
import sys
from pathlib import Path

from apps.packages.gcc_runtime import has_foreign_runtime, weak_thread_functions

# The static forms of these need more libraries than their shared forms name.
MODULES_WITH_PRIVATE_LIBRARIES = ('libssl', 'libcrypto', 'protobuf', 'sqlite3')
# gold cannot make a static position-independent program, and such a program may have no search path.
OPTIONS_OF_DYNAMIC_PROGRAMS = ('-pie', '-fuse-ld=gold', '-Wl,-rpath')
# Their shared forms would load a second libstdc++, and two copies in one process corrupt each other's locale.
USERS_OF_LIBSTDCXX = ('libabsl_', 'libprotobuf', 'libjemalloc')


def link_command(program: str) -> list[str]:
    return shlex.split(subprocess.check_output(['ninja', '-t', 'commands', '-s', program], text=True))


def compiler_of(words: list[str]) -> list[str]:
    return words[:words.index('-o')]


def archive_for(shared: Path) -> str:
    for name in (f'{shared.stem}_pic.a', f'{shared.stem}.a'):
        if shared.with_name(name).is_file():
            return str(shared.with_name(name))
    sys.exit(f'{shared} has no static form. Build the packages on Debian, whose development packages have both forms.')


def with_archives(words: list[str], *prefixes: str) -> list[str]:
    """Replaces the shared libraries whose file names begin with one of the prefixes."""
    return [archive_for(Path(word)) if word.endswith('.so') and Path(word).name.startswith(prefixes) else word for word in words]


def static_command(words: list[str]) -> list[str]:
    kept = [word for word in with_archives(words, 'lib') if not word.startswith(OPTIONS_OF_DYNAMIC_PROGRAMS)]
    query = [os.environ.get('PKG_CONFIG', 'pkg-config'), '--static', '--libs', *MODULES_WITH_PRIVATE_LIBRARIES]
    required = [f'-Wl,--undefined={name}' for name in weak_thread_functions(compiler_of(words))]
    return [*kept, '-static-pie', *required, *shlex.split(subprocess.check_output(query, text=True))]


def debian_command(words: list[str]) -> list[str]:
    """Debian's libstdc++ is too old for a later compiler's code, so such a program contains its own."""
    if has_foreign_runtime(compiler_of(words)):
        return [*with_archives(words, *USERS_OF_LIBSTDCXX), '-static-libstdc++', '-static-libgcc']
    return with_archives(words, 'libabsl_')


def main(what: str, output: str, program: str, *objects: str) -> int:
    words = link_command(program)
    at = words.index('-o')
    words[at:at + 2] = ['-o', output, *objects]
    words = static_command(words) if what == 'all' else debian_command(words)
    done = subprocess.run([*words, '-Wl,--trace'], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        # After a success the linker only warns of glibc's modules, which static/static_start.cc keeps out.
        print(done.stderr, file=sys.stderr)
        return done.returncode
    read = {line.partition('(')[0] for line in done.stdout.splitlines()}  # some linkers print ARCHIVE(MEMBER)
    archives = sorted({os.path.realpath(path) for path in read if path.startswith('/') and path.endswith('.a')})
    Path(output + '.archives').write_text(''.join(f'{path}\n' for path in archives), encoding='utf-8')
    return 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
