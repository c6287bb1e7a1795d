#!/usr/bin/python3
"""Each wrong use of lockstep/service.h gets one compile error, which says what is expected.

usage: compile_errors_test.py ROOT COMPILER...
"""
import subprocess
import sys
import unittest

ROOT, COMPILER = sys.argv[1], sys.argv[2:]
REGISTER = 'method("M", &Wrong::f);'
# The members of a service, the body of its constructor, and the error.
CASES = [
    ('Empty f(const Empty&);', REGISTER, 'a handler must be a member function'),
    ('Empty f(lockstep::Write&, Empty);', REGISTER, 'a handler must be a member function'),
    ('Empty f(lockstep::Write&, const Empty&) const;', REGISTER, 'a handler must be a member function'),
    ('', 'method("M", [] {});', 'a handler must be a member function'),
    ('Empty f(lockstep::Write&, const int&);', REGISTER, "request must be the method's protobuf message"),
    ('void f(lockstep::Write&, const Empty&);', REGISTER, "must return the method's protobuf message"),
    ('lockstep::OrWait<Empty> f(const Empty&) const;', REGISTER, 'only a write handler may return lockstep::OrWait'),
    ('lockstep::Table<double, int> t{this, "t"};', '', 'a key must be an integer'),
    ('lockstep::Table<int, std::vector<int>> t{this, "t"};', '', 'a value must be a protobuf message'),
    ('void f(int); lockstep::Timers<int> t{this, "t", &Wrong::f};', '', "a timer's handler must be a member function"),
]


class CompileErrors(unittest.TestCase):
    def test_each_wrong_use_gets_one_readable_error(self) -> None:
        source = '#include <lockstep/service.h>\n#include <google/protobuf/empty.pb.h>\nusing google::protobuf::Empty;\n'
        for number, (members, body, _) in enumerate(CASES):
            source += (f'namespace case{number} {{ struct Wrong : lockstep::Service {{ {members} '
                       f'Wrong() : Service("a.B") {{ {body} }} }}; }}\n')
        done = subprocess.run([*COMPILER, '-std=c++20', '-fsyntax-only', '-I', ROOT, '-x', 'c++', '-'], input=source, text=True,
                              capture_output=True, check=False)
        errors = [line.replace("\\'", "'") for line in done.stderr.splitlines() if 'error: ' in line]
        self.assertEqual(len(errors), len(CASES), done.stderr)
        for _, _, expected in CASES:
            self.assertEqual(sum(expected in error for error in errors), sum(case[2] == expected for case in CASES), done.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
