#!/usr/bin/python3
"""Every regression trace is replayed, and something notices when it stops reaching its bug. meson.build passes the lists."""
import argparse
import sys
from pathlib import Path

from property_tests.properties.planted.patch_header import header_of

SUFFIX = '.trace.json'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('root', type=Path)
    parser.add_argument('--replayed', nargs='*', default=[], help='the traces that meson.build replays, as FOLDER/NAME')
    parser.add_argument('--probed', nargs='*', default=[], help='those that must reach a coverage probe or an exemption')
    parser.add_argument('--samples', nargs='*', default=[], help='the traces that other tests use as input')
    arguments = parser.parse_args()
    root: Path = arguments.root
    replayed, probed, samples = set(arguments.replayed), set(arguments.probed), set(arguments.samples)

    stored = {f'{path.parent.name}/{path.name.removesuffix(SUFFIX)}' for path in root.glob(f'traces/*/*{SUFFIX}')}
    headers = map(header_of, root.glob('sim/bugs/*.patch'))
    planted = {header['Trace'].removeprefix('traces/').removesuffix(SUFFIX) for header in headers if 'Trace' in header}
    problems = {
        'has no planted bug, probe or exemption; give it one, or delete it': stored - planted - probed - samples,
        'is not replayed; list it in traces/meson.build': stored - replayed - (samples - planted),
        'does not exist, but a planted bug or traces/meson.build names it': (planted | samples) - stored,
    }
    lines = [f'traces/{name}{SUFFIX} {problem}' for problem, names in problems.items() for name in sorted(names)]
    if lines:
        sys.exit('\n'.join(lines))
    print(f'{len(stored)} traces: {len(planted)} with a planted bug, {len(probed)} with a probe or an exemption, {len(samples)} samples')


if __name__ == '__main__':
    main()
