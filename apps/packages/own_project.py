"""The examples as projects outside the checkout, made as docs/operating/install.md describes."""
import json
import re
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / 'property_tests/interop'))
from member import free_port  # noqa: E402

TIMEOUT_SECONDS = 60
# The files of each example, in the order of the page's Meson blocks.
FILES = {'queue': ('jobs.proto', 'queue.h', 'main.cc'), 'seats': ('seats.h', 'seatsd.cc', 'seats_sim.cc')}


def code_blocks(language: str) -> list[str]:
    page = (ROOT / 'docs/operating/install.md').read_text(encoding='utf-8')
    return re.findall(rf'```{language}\n(.*?)```', page, re.DOTALL)


def copy_example(example: str, project: Path) -> None:
    project.mkdir()
    for name in FILES[example]:
        text = (ROOT / 'apps/examples' / example / name).read_text(encoding='utf-8')
        (project / name).write_text(text.replace(f'apps/examples/{example}/', ''), encoding='utf-8')
    (project / 'meson.build').write_text(code_blocks('meson')[list(FILES).index(example)], encoding='utf-8')


def check_queue(test: unittest.TestCase, command: list[str]) -> None:
    """Starts the job queue with `command`, puts a job and takes it."""
    url = f'http://127.0.0.1:{free_port()}'
    flags = [f'--listen-client-urls={url}', f'--listen-peer-urls=http://127.0.0.1:{free_port()}']
    process = test.enterContext(subprocess.Popen([*command, *flags], stderr=subprocess.PIPE, text=True, cwd='/'))
    test.addCleanup(process.terminate)
    assert process.stderr is not None
    test.assertTrue(any('ready to serve client requests' in line for line in process.stderr))
    for method, body in (('Put', b'{"body": "a"}'), ('Take', b'{}')):
        with urllib.request.urlopen(f'{url}/jobs.Queue/{method}', body, timeout=TIMEOUT_SECONDS) as response:
            job = json.load(response)
    test.assertEqual(job['body'], 'a')
