#!/usr/bin/python3
"""tidy: what a machine can check about the tree, it checks.

usage: tidy.py ROOT [BUILD]

Include arrows (arrows.py), banned names (names.py), the shape of files (shape.py) and, given a build directory,
that each header compiles alone (headers.py); that every mark stands somewhere (marks.py), and
that files can be compiled together (unity.py). Prints one line per finding; the exit code says whether there were any.
Each section of etcd's contract that is cited exists (citations.py). Text uses the standard terms (words.py).
A folder has the name of its namespace (namespaces.py).
Recordings keep the query parameters that endpoints read (parameters.py). Seeds vary every limit (limits.py).
"""
import sys

import arrows
import citations
import headers
import limits
import marks
import names
import namespaces
import parameters
import shape
import unity
import words
from source import read_tree


def findings_of(sources, new=()):
    paths = {source.path for source in sources}
    for source in sources:
        yield from arrows.check(source)
        yield from names.check(source)
        yield from namespaces.check(source)
        yield from shape.check(source, paths)
        yield from words.check(source, new)
    yield from limits.check(sources)
    yield from marks.check(sources)
    yield from parameters.check(sources)
    yield from citations.check(sources)
    yield from unity.check(sources)


def main(root, build=None):
    sources = read_tree(root)
    findings = list(findings_of(sources, words.new_paths(root)))
    if build:
        findings += headers.check(sources, root, build)
    for finding in findings:
        print(finding)
    print(f'tidy: {len(findings)} findings in {len(sources)} files')
    return 1 if findings or not sources else 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
