#!/usr/bin/python3
"""Tests of clang_tidy.py: a new file is read with the flags of its target, and only what is said of new files counts."""
import json
import os
import tempfile
import unittest

from clang_tidy import Target, check, read_targets, target_of, together

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', '..')


class Targets(unittest.TestCase):
    def test_files_are_read_with_the_flags_of_their_target(self) -> None:
        library = Target(('-DLIBRARY',), ('core/a/a.cc', 'core/a/b.cc'))
        test = Target(('-DTEST',), ('core/a/a_test.cc',))
        other = Target(('-DOTHER',), ('core/b/a.cc',))
        targets = [other, test, library]
        for path, target in (('core/a/b.cc', library), ('core/a/b.h', library), ('core/a/only.h', library), ('core/a/a_test.cc', test),
                             ('core/a/test_room.h', test), ('core/b/c.h', other)):
            self.assertIs(target_of(path, targets), target, path)
        self.assertEqual(together(['core/a/a.cc', 'core/a/b.h', 'core/a/a_test.cc'], targets),
                         {library: ['core/a/b.h', 'core/a/a.cc'], test: ['core/a/a_test.cc']})


# Named, passed and used as nothing should be.
BAD = '''#pragma once
#include <string>
#include <utility>
inline int {name}Bad(std::string text) {{
  const std::string moved = std::move(text);
  return static_cast<int>(text.size());
}}
'''
GOOD = '''#include "a/new.h"
#include "a/old.h"
namespace a {
constexpr int kOne = 1;
int one() { return kOne; }
}  // namespace a
'''


class Findings(unittest.TestCase):
    def test_mistakes_in_new_files_are_found(self) -> None:
        with tempfile.TemporaryDirectory() as root:
            build = os.path.join(root, 'build')
            part = {'language': 'cpp', 'parameters': [f'-I{root}', '-std=c++23', '-Wno-such-warning'], 'sources': [],
                    'generated_sources': [f'{build}/a-unity0.cpp']}
            texts = {'a/old.h': BAD.format(name='Old'), 'a/new.h': BAD.format(name='New'), 'a/good.cc': GOOD,
                     'build/a-unity0.cpp': f'#include<{build}/../a/good.cc>\n',
                     'build/meson-info/intro-targets.json': json.dumps([{'target_sources': [part]}])}
            with open(os.path.join(ROOT, '.clang-tidy'), encoding='utf-8') as rules:
                texts['.clang-tidy'] = rules.read()
            for path, text in texts.items():
                os.makedirs(os.path.dirname(os.path.join(root, path)), exist_ok=True)
                with open(os.path.join(root, path), 'w', encoding='utf-8') as file:
                    file.write(text)
            self.assertEqual([target.sources for target in read_targets(root, build)], [('a/good.cc',)])
            self.assertEqual(check(root, build, ['a/good.cc']), [])
            said = '\n'.join(check(root, build, ['a/new.h', 'a/good.cc']))
            self.assertIn('a/new.h:4:12: error: invalid case style', said)
            self.assertIn('bugprone-use-after-move', said)
            self.assertNotIn('old.h:', said)
            self.assertNotIn('good.cc:', said)


if __name__ == '__main__':
    unittest.main()
