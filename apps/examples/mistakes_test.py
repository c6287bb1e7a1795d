#!/usr/bin/python3
"""A planted mistake (plant.py) is found by whoever knows what was promised, its trace fails again, and the shrinker makes it smaller.

usage: mistakes_test.py SIMULATOR_WITH_A_MISTAKE ORACLE [SCENARIO]
"""
import json
import os
import subprocess
import sys
import tempfile

PROGRAM, ORACLE = os.path.abspath(sys.argv[1]), sys.argv[2]
SCENARIO = ['--scenario', sys.argv[3]] if len(sys.argv) > 3 else []


def run(*arguments):
    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done.stderr
    return done


with tempfile.TemporaryDirectory() as folder:
    summary = json.loads(run('sim', *SCENARIO, '--seeds', '1..300', '--jobs', '2', '--until-oracle', ORACLE, '--traces', folder, '--json').stdout)
    found = next((failure for failure in summary['failures'] if failure['oracle'] == ORACLE), None)
    assert found, f'not found in {summary["runs"]} seeds; other failures: {summary["failures"]}'
    print(f'seed {found["seed"]}, after {summary["runs"]} runs and {summary["cpu_seconds"]:.1f} CPU-s: {found["message"]}')
    if ORACLE == 'process':  # a run that has crashed has no digest
        assert run('replay', found['trace']).returncode == 1, 'the trace does not fail'
        sys.exit()
    assert found['verdict'] in ('safety', 'liveness'), found
    smaller = os.path.join(folder, 'smaller.json')
    print(run('shrink', found['trace'], '-o', smaller, '--runs', '20').stdout)
    again = run('replay', smaller)
    assert again.returncode == 1, 'the smaller trace does not fail'
    assert 'bit for bit' in again.stdout, again.stdout
