#!/usr/bin/python3
"""Replays a regression trace. The run must pass, and must reach the given coverage probe or exemption."""
import argparse
import json
import subprocess
import sys


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('simulator')
    parser.add_argument('trace')
    parser.add_argument('--probe', help='a name from core/base/mark.h')
    parser.add_argument('--exemption', help='a name from sim/exemptions.h')
    arguments = parser.parse_args()

    replay = subprocess.run([arguments.simulator, 'replay', arguments.trace, '--json'], stdout=subprocess.PIPE, text=True, check=False)
    if not replay.stdout:
        sys.exit(f'{arguments.simulator} could not replay {arguments.trace}')
    report = json.loads(replay.stdout)
    # The verdict `refused` is no failure: a member may refuse the files that a fault has damaged.
    if replay.returncode != 0:
        sys.exit(f'{arguments.trace} fails: {report["verdict"]}, {report["oracle"]}: {report["message"]}')

    for name, reached in ((arguments.probe, report['marks']), (arguments.exemption, report['exemptions'])):
        if name is not None and name not in reached:
            sys.exit(f'{arguments.trace} no longer reaches {name}; replace the trace with a run that does, or delete it')


if __name__ == '__main__':
    main()
