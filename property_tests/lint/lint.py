#!/usr/bin/python3
"""lint: files that came after commit 1778173 keep .editorconfig and .clang-format, and flake8 and mypy find nothing in them.

usage: lint.py [--fix] [--clang-tidy BUILD | --clang BUILD] [--changed] [ROOT] [--only PATH...]

Older files are left alone, wherever they have been moved to (new_files.py). --fix formats new C++ files first. With --clang-tidy, that is
all that runs, with the flags of a build directory. --clang compiles each file of --only alone, old ones too.
--changed leaves out the files that are the same as in the commit CLANG_TIDY_BASE.
Exit codes: 0 for nothing to say, 1 for findings, 77 (meson's for a skipped test) if some of the checks cannot run here.
"""
import argparse
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys

import clang_tidy
from new_files import CLANG_TIDY_BASE, SINCE, NoHistory, changed_files, new_files

SKIPPED = 77
LINE_LENGTH = 140
# It fixes the linters' versions. Other versions have other rules, which must not fail a correct tree.
REQUIREMENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../.ci/requirements.txt')
PACKAGE = re.compile(r'apps/|property_tests/(?!lint/)')  # these import modules by their paths from the root
TEXTS = ('.build', '.cc', '.css', '.h', '.html', '.js', '.json', '.md', '.mjs', '.proto', '.py', '.sh', '.txt')


class Missing(Exception):
    """A tool that is not installed."""


def run(command: list[str], folder: str) -> list[str]:
    """What it says, if it is not content."""
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    return [(done.stdout + done.stderr).strip()] if done.returncode != 0 else []


def check_texts(root: str, paths: list[str]) -> list[str]:
    """The part of .editorconfig that an editor would have kept by itself."""
    findings = []
    for path in paths:
        with open(os.path.join(root, path), 'rb') as file:
            text = file.read()
        if b'\r' in text:
            findings.append(f'{path}: lines end with a line feed, and nothing else')
        if text and not text.endswith(b'\n'):
            findings.append(f'{path}: the last line has no end')
        try:
            text.decode()
        except UnicodeDecodeError as error:
            findings.append(f'{path}: is no UTF-8 ({error})')
    return findings


def clang_format(root: str, paths: list[str], *options: str) -> list[str]:
    # Another version would want other line breaks.
    program = shutil.which('clang-format-22')
    if program is None:
        raise Missing('clang-format-22')
    return run([program, *options, *paths], root) if paths else []


def check_format(root: str, paths: list[str]) -> list[str]:
    found = clang_format(root, paths, '--dry-run', '-Werror', '--fno-color-diagnostics')
    return found + ['property_tests/lint/lint.py --fix formats them'] if found else []


def python_module(name: str) -> list[str]:
    with open(REQUIREMENTS, encoding='utf-8') as file:
        [wanted] = re.findall(rf'^{name}==(.*)$', file.read(), re.MULTILINE)
    if not any(found.version == wanted for found in importlib.metadata.distributions(name=name)):
        raise Missing(f'{name} {wanted} for {sys.executable}')
    return [sys.executable, '-m', name]


def check_python(root: str, paths: list[str]) -> list[str]:
    command = [*python_module('flake8'), '--isolated', f'--max-line-length={LINE_LENGTH}', *paths]
    return run(command, root) if paths else []


def check_types(root: str, paths: list[str]) -> list[str]:
    """Those of PACKAGE in one run. Elsewhere a script's neighbours are its modules, and another folder may have some of the same names."""
    command = [*python_module('mypy'), '--strict', '--allow-untyped-calls', '--ignore-missing-imports', '--follow-imports=silent',
               '--disable-error-code=import',  # --ignore-missing-imports does not cover protobuf, for which mypy knows of stubs
               '--explicit-package-bases', '--config-file=', '--no-error-summary', f'--cache-dir={os.path.join(root, "build", "mypy")}']
    by_folder: dict[str, list[str]] = {}
    for path in paths:
        folder = os.curdir if PACKAGE.match(path) else os.path.dirname(path)
        by_folder.setdefault(folder, []).append(os.path.relpath(path, folder or os.curdir))
    return [f'in {folder}: {said}' for folder, names in by_folder.items() for said in run(command + names, os.path.join(root, folder))]


def missing_linters() -> list[str]:
    missing = []
    for check in (check_format, check_python, check_types):
        try:
            check(os.curdir, [])
        except Missing as what:
            missing.append(str(what))
    return missing


def main() -> int:
    parser = argparse.ArgumentParser(description='Checks the files that came after a commit.')
    parser.add_argument('--fix', action='store_true', help='format C++ files in place')
    parser.add_argument('--clang-tidy', metavar='BUILD', help='run clang-tidy alone, with the flags of this build directory')
    parser.add_argument('--clang', metavar='BUILD', help='only compile the files of --only with Clang, with the flags of this directory')
    parser.add_argument('--only', nargs='+', metavar='PATH', help='check only these files, given by their paths from the root')
    parser.add_argument('--changed', action='store_true', help='check only the files that have changed since --base')
    parser.add_argument('--base', default=CLANG_TIDY_BASE, metavar='COMMIT', help='the commit that --changed compares with')
    parser.add_argument('--since', default=SINCE, help='the commit')
    parser.add_argument('root', nargs='?', default=os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', '..'))
    options = parser.parse_args()
    root = os.path.realpath(options.root)
    try:
        paths = new_files(root, options.since)
        if options.changed:
            paths = sorted(changed_files(root, options.base).intersection(paths))
    except NoHistory as why:
        print(f'SKIP: which files are new cannot be said: {why}')
        return SKIPPED
    if options.only is not None:
        paths = options.only if options.clang is not None else [path for path in paths if path in options.only]

    cpp = [path for path in paths if path.endswith(('.cc', '.h'))]
    python = [path for path in paths if path.endswith('.py')]
    findings: list[str] = []
    missing: list[str] = []
    if build := options.clang or options.clang_tidy:
        program = clang_tidy.COMPILER if options.clang else clang_tidy.PROGRAM
        compile_check = clang_tidy.compile_alone if options.clang else clang_tidy.check
        if shutil.which(program) is None:
            missing.append(program)
        elif cpp:
            findings = compile_check(root, os.path.realpath(build), cpp)
    else:
        if options.fix and shutil.which('clang-format-22'):  # otherwise check_format() reports it
            clang_format(root, cpp, '-i')
        findings = check_texts(root, [path for path in paths if path.endswith(TEXTS)])
        for check, of in ((check_format, cpp), (check_python, python), (check_types, python)):
            try:
                findings += check(root, of)
            except Missing as what:
                missing.append(str(what))

    for finding in findings:
        print(finding)
    for tool in missing:
        print(f'SKIP: {tool} is not installed')
    print(f'lint: {len(paths)} files, {len(cpp)} of C++ and {len(python)} of Python: {"findings" if findings else "no findings"}')
    return 1 if findings else SKIPPED if missing else 0


if __name__ == '__main__':
    sys.exit(main())
