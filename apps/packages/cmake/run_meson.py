#!/usr/bin/env python3
"""Compiles the framework with Meson and the compiler command of a CMake project. LockstepSource.cmake calls it.

usage: run_meson.py record COMMAND...   runs the compiler's command, and saves it beside the object
       run_meson.py build OPTION...     builds an archive with the saved command
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]
# These name the files of the recorded command.
FILE_OPTIONS = ('-o', '-c', '-MT', '-MF')
# The framework is C++23, and `ar` may be unable to index the objects of link-time optimization.
DROPPED_OPTIONS = ('-MD', '-MMD', '-std=', '-flto', '-fno-fat-lto-objects')


def record(command: list[str]) -> int:
    output = command[command.index('-o') + 1]
    Path(output + '.json').write_text(json.dumps(command), encoding='utf-8')
    return subprocess.run(command, check=False).returncode


def compiler_and_flags(command: list[str], compiler: str) -> tuple[list[str], list[str]]:
    """The compiler includes its launcher, such as ccache, and the words that follow it in $CXX, such as the `c++` of `zig c++`."""
    end = command.index(compiler) + 1
    while not command[end].startswith('-'):
        end += 1
    flags = []
    words = iter(command[end:])
    for word in words:
        if word in FILE_OPTIONS:
            next(words)
        elif not word.startswith(DROPPED_OPTIONS):
            flags.append(word)
    return command[:end], flags


def meson_list(words: list[str]) -> str:
    # In three quotes Meson knows no escapes, but its reader of machine files doubles each backslash.
    return '[' + ', '.join("'''" + word + "'''" for word in words) + ']'


def machine_file(options: argparse.Namespace, programs: dict[str, str], modules: Path) -> str:
    """It always describes a cross build, so that Meson takes nothing from the environment, and runs no program of its own."""
    command = json.loads(Path(options.object + '.json').read_text(encoding='utf-8'))
    compiler, flags = compiler_and_flags(command, options.compiler)
    link_flags = [*flags, f'-L{Path(options.rapidcheck).parent}'] if options.rapidcheck else flags
    binaries = {'cpp': compiler, 'pkg-config': [programs['pkgconfig']]} | {name: [path] for name, path in programs.items()}
    return '\n'.join([
        '[binaries]',
        *(f'{name} = {meson_list(words)}' for name, words in binaries.items()),
        '[built-in options]',
        f'cpp_args = {meson_list([*flags, "-w"])}',  # the project's warnings are for its own code
        f'cpp_link_args = {meson_list(link_flags)}',
        '[properties]',
        'needs_exe_wrapper = true',
        f'pkg_config_libdir = {meson_list([str(modules)])}',
        '[host_machine]',
        "system = 'linux'",
        f"cpu_family = '{options.processor}'",
        f"cpu = '{options.processor}'",
        f"endian = '{sys.byteorder}'",
        f'# {" ".join(options.modules)}',
        ''])


def configure(options: argparse.Namespace, programs: dict[str, str]) -> None:
    """Meson never reads a machine file again, so other settings need an empty directory."""
    directory: Path = options.directory
    modules, machine, done = directory / 'modules', directory / 'machine.ini', directory / 'configured'
    text = machine_file(options, programs, modules)
    if done.exists() and machine.read_text(encoding='utf-8') == text:
        return
    shutil.rmtree(directory, ignore_errors=True)
    modules.mkdir(parents=True)
    machine.write_text(text, encoding='utf-8')
    # CMake has found the libraries, and their flags are in the command. Meson sees only these empty descriptions.
    for name, version in (module.split('=', 1) for module in options.modules):
        (modules / f'{name}.pc').write_text(f'Name: {name}\nDescription: found by CMake\nVersion: {version}\n', encoding='utf-8')

    environment = {name: value for name, value in os.environ.items() if not name.startswith('PKG_CONFIG')} | {'NINJA': programs['ninja']}
    setup = subprocess.run([programs['meson'], 'setup', directory, SOURCE, '--cross-file', machine, '-Dfor_cmake=true'], env=environment,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if setup.returncode != 0:
        sys.exit(f'{setup.stdout}\nMeson cannot configure Lockstep with the settings in {machine}.')
    done.touch()


def default_jobs() -> str:
    """The same number as for ./run: a compiler needs up to 2.5 GiB."""
    return subprocess.check_output(['bash', '-c', 'root=$0; . "$root/.ci/prepare.sh"; echo "$BUILD_JOBS"', SOURCE], text=True).strip()


def build(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--directory', type=Path, required=True)
    for name in ('archive', 'object', 'compiler', 'processor', 'jobs', 'rapidcheck'):
        parser.add_argument(f'--{name}', required=True)
    parser.add_argument('--modules', nargs='+', metavar='NAME=VERSION', required=True)
    parser.add_argument('--programs', nargs='+', metavar='NAME=PATH', required=True)
    options = parser.parse_args(arguments)
    programs = dict(program.split('=', 1) for program in options.programs)

    configure(options, programs)
    jobs = options.jobs or os.environ.get('CMAKE_BUILD_PARALLEL_LEVEL') or default_jobs()
    return subprocess.run([programs['ninja'], '-C', options.directory, '-j', jobs, options.archive], check=False).returncode


if __name__ == '__main__':
    sys.exit({'record': record, 'build': build}[sys.argv[1]](sys.argv[2:]))
