#!/usr/bin/python3
"""Tests of citations.py: what leads nowhere is found, and what other books are cited for is not."""
import unittest

import citations
from source import Source

CONTRACT = [
    Source('docs/etcd/watch.md', '# Watch\n\n## 4. Watch\n\n### 4.1 Create request\n\n### 4.2 Cancel and progress\n'),
    Source('docs/etcd/kv.md', '# Keys\n\n## 2. Requests\n\n### 2.1 Gates in order\n'),
    Source('docs/etcd/tls.md', '# TLS reference\n\n## 7. Tests\n'),
]


def findings(path: str, text: str) -> list[str]:
    return [str(finding) for finding in citations.check(CONTRACT + [Source(path, text)])]


class Citations(unittest.TestCase):
    def assert_clean(self, path: str, text: str) -> None:
        self.assertEqual(findings(path, text), [], text)

    def assert_found(self, path: str, text: str, *numbers: str) -> None:
        found = findings(path, text)
        self.assertEqual(len(found), len(numbers), f'{text!r}: {found}')
        for number, finding in zip(numbers, found):
            self.assertIn(f'no section {number}', finding)

    def test_a_section_with_the_name_of_its_reference(self) -> None:
        for room in ('core/etcd/a.cc', 'apps/lockstepd/a.h', 'docs/a.md', 'property_tests/a_test.py'):
            self.assert_clean(room, 'x  // behaviour reference §4.1')
            self.assert_found(room, 'x  // behaviour reference §4.3', '4.3')
            self.assert_found(room, 'x  // (Behaviour reference, §3)', '3')
            self.assert_clean(room, 'x  // TLS reference §7')
            self.assert_found(room, 'x  // TLS reference §4.1', '4.1')

    def test_without_a_name_it_is_the_behaviour_reference_where_etcd_is_served_or_simulated(self) -> None:
        for room in ('core/etcd/a.cc', 'core/etcd/watch/a.h', 'sim/etcd/a.cc'):
            self.assert_clean(room, 'x  // §4.1')
            self.assert_found(room, 'x  // what a client sees (§9.9)', '9.9')
        for room in ('core/raft/a.cc', 'sim/a.cc', 'docs/a.md'):
            self.assert_clean(room, 'x  // (§9.9)')

    def test_lists(self) -> None:
        self.assert_clean('core/etcd/a.cc', '// behaviour reference §2.1, §4.1')
        self.assert_clean('core/etcd/a.cc', '// (behaviour reference §2.1, gate 7)')
        self.assert_found('apps/a.cc', '// behaviour reference §2.9, §4.1, §4.9', '2.9', '4.9')
        self.assert_found('apps/a.cc', '// behaviour reference §2.1 and §4.9', '4.9')
        self.assert_found('apps/a.cc', '// behaviour reference §§2.9, 4.1 and 4.9', '2.9', '4.9')

    def test_a_name_and_its_section_on_two_lines(self) -> None:
        for text in ('// x (behaviour\n  // reference §4.9)', '# x (behaviour reference\n# §4.9)',
                     '+// x (behaviour\n+  // reference §4.9)'):
            found = findings('apps/a.patch', text)
            self.assertEqual(len(found), 1, text)
            self.assertTrue(found[0].startswith('apps/a.patch:2:'), found)

    def test_other_books(self) -> None:
        for text in ('Raft §5.4.1', 'Raft thesis §6.4.1', 'thesis §3.10, §9.6', '(Raft §5.2, §5.4.1; pre-vote: thesis §9.6)',
                     'RFC 9113 §6.5.2', '(SQLite file format, §4.7)'):
            self.assert_clean('core/etcd/a.cc', '// ' + text)

    def test_a_reference_that_does_not_exist(self) -> None:
        self.assertIn('no wire reference', findings('core/etcd/a.cc', '// wire reference §4')[0])

    def test_pages_of_the_contract(self) -> None:
        self.assert_clean('docs/etcd/auth.md', 'see §4.1')
        self.assert_found('docs/etcd/auth.md', 'see §7', '7')
        self.assert_clean('docs/etcd/tls.md', 'see §7')
        self.assertIn('already', findings('docs/etcd/auth.md', '## 4. Users\n')[0])

    def test_links_lead_to_the_page_and_the_heading(self) -> None:
        self.assert_clean('docs/etcd/auth.md', '[§4.1](watch.md#41-create-request), [TLS §7](tls.md), [Raft §9](../raft.md)')
        self.assert_clean('docs/a.md', '[behaviour reference §4.1](etcd/watch.md#41-create-request)')
        self.assert_clean('docs/a.md', '[Raft §9](https://example.org/raft.md)')
        self.assert_found('docs/a.md', '[§4.1](etcd/kv.md)', '4.1')
        self.assertIn('#41-create-request', findings('docs/a.md', '[§4.1](etcd/watch.md#41-create)')[0])


if __name__ == '__main__':
    unittest.main()
