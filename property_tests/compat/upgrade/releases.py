"""Builds the programs of a release from the history of the repository."""
import os
import shutil
import subprocess
import unittest
from pathlib import Path


def build_released(source: Path, commit: str, folder: Path, target: str, addition: Path | None = None) -> Path:
    """Builds a program of this commit, unless a variable such as BUILT_<commit>_LOCKSTEPD names it. Raises SkipTest without the commit.

    The first call with this `folder` may give an `addition`, which is a folder with a meson.build that becomes a part of the release.
    """
    if built := os.environ.get(f'BUILT_{commit}_{Path(target).name.upper()}'):
        return Path(built)
    tree = folder / 'released'
    if not tree.exists():
        configure_released(source, commit, tree, addition)
    # The tree has a new path each time. With these settings, ccache finds what another test has compiled of this release.
    environment = os.environ | {'CCACHE_BASEDIR': str(tree), 'CCACHE_NOHASHDIR': '1'}
    subprocess.run(['ninja', '-C', 'build', target], cwd=tree, env=environment, check=True, stdout=subprocess.DEVNULL)
    return tree / 'build' / target


def configure_released(source: Path, commit: str, tree: Path, addition: Path | None) -> None:
    tree.parent.mkdir(exist_ok=True)
    archive = tree.with_suffix('.tar')
    if subprocess.run(['git', '-C', source, 'archive', '-o', archive, commit], capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest(f'the history of this clone does not have {commit}')
    tree.mkdir()
    subprocess.run(['tar', '-xf', archive, '-C', tree], check=True)
    if addition:
        shutil.copytree(addition, tree / addition.name)
        with (tree / 'meson.build').open('a', encoding='utf-8') as build_file:
            build_file.write(f"subdir('{addition.name}')\n")
    # Without optimisation it is built in half the time, and is fast enough.
    subprocess.run(['meson', 'setup', 'build', '-Doptimization=0'], cwd=tree, check=True, stdout=subprocess.DEVNULL)
