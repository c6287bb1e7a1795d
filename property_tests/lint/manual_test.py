#!/usr/bin/python3
"""The README repeats only results that its pages state, summaries agree with their tables, and all links lead somewhere.

usage: manual_test.py ROOT
"""
import re
import sys
import unittest
from pathlib import Path

from source import read_tree

ROOT = Path(sys.argv[1])
LINK = re.compile(r'\]\(([^)#\s]*)(?:#([^)\s]+))?\)')


def read(path: Path) -> str:
    """The page without its code blocks."""
    return re.sub(r'(?ms)^ *```.*?^ *```', '', path.read_text(encoding='utf-8'))


def anchor_of(heading: str) -> str:
    return re.sub(r'[^\w\- ]', '', heading.strip().lower()).replace(' ', '-')


def sections(path: Path) -> dict[str, str]:
    """The text below each heading, by anchor."""
    parts = re.split(r'(?m)^#+ (.*)$', read(path))
    return {anchor_of(heading): text for heading, text in zip(parts[1::2], parts[2::2])}


def one_line(text: str) -> str:
    return ' '.join(text.replace('**', '').split())


class Manual(unittest.TestCase):
    def test_each_result_in_the_readme_is_on_the_page_that_it_cites(self) -> None:
        results = re.findall(r'(?ms)^- (.*?)\s+\(\[[^]]+\]\(([^)#]+)[^)]*\)\)$', sections(ROOT / 'README.md')['results'])
        self.assertEqual(len(results), sections(ROOT / 'README.md')['results'].count('\n- '), 'each result ends with a link in parentheses')
        self.assertTrue(results)
        for claim, page in results:
            with self.subTest(page=page):
                self.assertTrue(one_line(claim).rstrip('.') in one_line(read(ROOT / page)), f'{page} does not say: {claim}')

    def test_the_summary_of_the_benchmarks_spans_all_rows(self) -> None:
        page = sections(ROOT / 'docs/benchmarks.md')
        rows = [line.split('|')[1:-1] for name in ('one-member', 'three-members') for line in page[name].splitlines()]
        rows = [row for row in rows if len(row) > 3 and row[1].strip().isdecimal()]
        cpu, throughput = (sorted((row[column].split()[0] for row in rows), key=float) for column in (2, 3))
        summary = one_line(page['results'])
        self.assertIn(f'{throughput[0]} to {throughput[-1]} times', summary)
        self.assertIn(f'{cpu[0]} to {cpu[-1]} of', summary)

    def test_the_scoreboard_counts_the_planted_bugs(self) -> None:
        count = len(list(ROOT.glob('sim/bugs/*.patch')))
        page = one_line(read(ROOT / 'docs/internals/scoreboard.md'))
        self.assertTrue(f'{count} planted bugs' in page, f'sim/bugs has {count} planted bugs')

    def test_an_upload_makes_no_request_for_each_old_file(self) -> None:
        uploads = re.findall(r'rclone \w+ /var/lib/lockstep-archive .*', read(ROOT / 'docs/operating/archive.md'))
        self.assertEqual(['--size-only' in upload for upload in uploads], [True])

    def test_no_two_pods_of_a_campaign_write_the_same_shard(self) -> None:
        self.assertIn('\n  podReplacementPolicy: Failed', read(ROOT / 'apps/examples/campaigns/job.yaml'))

    def test_links_lead_to_a_file_and_a_heading(self) -> None:
        broken = []
        for page in (ROOT / source.path for source in read_tree(str(ROOT)) if source.path.endswith('.md')):
            for file, anchor in LINK.findall(re.sub(r'`[^`\n]*`', '', read(page))):
                target = page.parent / file if file else page
                if '://' not in file and not (target.exists() and (not anchor or anchor in sections(target))):
                    broken.append(f'{page.relative_to(ROOT)}: {file}#{anchor}')
        self.assertEqual(broken, [])


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
