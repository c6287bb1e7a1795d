"""actionlint accepts the workflow that `lockstep new` writes. Skipped unless actionlint is in PATH.

usage: workflow_test.py LOCKSTEP
"""
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

SKIPPED = 77


def main() -> int:
    if shutil.which('actionlint') is None:
        print('SKIP: needs actionlint in PATH')
        return SKIPPED
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([Path(sys.argv[1]).resolve(), 'new', 'tally'], cwd=folder, check=True, stdout=subprocess.DEVNULL)
        return subprocess.run(['actionlint', 'tally/.github/workflows/campaign.yml'], cwd=folder, check=False).returncode


if __name__ == '__main__':
    sys.exit(main())
