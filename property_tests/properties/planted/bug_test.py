#!/usr/bin/python3
"""A planted bug is found by the oracle that its patch names, and its trace still fails after shrinking.

usage: bug_test.py SIMULATOR_WITH_THE_BUG PATCH
"""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from property_tests.properties.planted.patch_header import header_of

PROGRAM, PATCH = os.path.abspath(sys.argv[1]), Path(sys.argv[2])


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([PROGRAM, *arguments], env=os.environ | {'LOCKSTEP_BUG': PATCH.stem}, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done.stderr
    return done


def check(folder: str) -> None:
    header = header_of(PATCH)
    oracle = header['Oracle']
    scenario = ['--scenario', header['Scenario']] if 'Scenario' in header else []
    seeds = header.get('Seeds', '1..300')
    search = run('sim', *scenario, '--seeds', seeds, '--jobs', '2', '--until-oracle', oracle, '--traces', folder, '--json')
    summary = json.loads(search.stdout)
    found = next((failure for failure in summary['failures'] if failure['oracle'] == oracle), None)
    assert found, f'not found in {summary["runs"]} seeds; other failures: {summary["failures"]}'
    print(f'seed {found["seed"]}, after {summary["runs"]} runs and {summary["cpu_seconds"]:.1f} CPU-s: {found["message"]}')
    if not found['trace']:  # a search saves only its first failures
        alone = run('sim', *scenario, '--seeds', f'{found["seed"]}..{found["seed"]}', '--traces', folder, '--json')
        [found] = json.loads(alone.stdout)['failures']
    if oracle == 'process':  # a run that has crashed has no digest
        assert run('replay', found['trace']).returncode == 1, 'the trace does not fail'
        return

    assert found['verdict'] in ('safety', 'liveness'), found
    smaller = os.path.join(folder, 'smaller.json')
    print(run('shrink', found['trace'], '-o', smaller, '--runs', '20').stdout)
    again = run('replay', smaller)
    assert again.returncode == 1, 'the smaller trace does not fail'
    assert 'bit for bit' in again.stdout, again.stdout


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as temporary:
        check(temporary)
