#!/usr/bin/python3
"""Each wrong use of lockstep/service.h gets one compile error, which says what is expected.

usage: compile_errors_test.py ROOT gcc|clang COMPILER...
"""
import subprocess
import sys
import unittest

ROOT, FAMILY, *COMPILER = sys.argv[1:]
NO_ERROR_LIMIT = '-ferror-limit=0' if FAMILY == 'clang' else '-fmax-errors=0'
REGISTER = 'method("M", &Wrong::f);'
OUTBOX = 'void h(lockstep::Write&, int, int); '
TABLE = 'lockstep::Table<int, Empty> t{this, "t"}; '
HEADERS = '#include <lockstep/service.h>\n#include <google/protobuf/empty.pb.h>\nusing google::protobuf::Empty;\n'
# The members of a service, the body of its constructor, and the error.
CASES = [
    ('Empty f(const Empty&);', REGISTER, 'a handler must be a member function'),
    ('Empty f(lockstep::Write&, Empty);', REGISTER, 'a handler must be a member function'),
    ('Empty f(lockstep::Write&, const Empty&) const;', REGISTER, 'a handler must be a member function'),
    ('', 'method("M", [] {});', 'a handler must be a member function'),
    ('Empty f(lockstep::Write&, const int&);', REGISTER, "request must be the method's protobuf message"),
    ('void f(lockstep::Write&, const Empty&);', REGISTER, "must return the method's protobuf message"),
    ('lockstep::Next<Empty> f(const lockstep::Read&, const Empty&) const;', REGISTER, 'a cursor must be'),
    ('Empty f(const lockstep::Read&, Empty&) const;', REGISTER, 'a cursor must be'),
    ('void f(int);', 'on_version(1, &Wrong::f);', 'on_version() takes a member function'),
    ('lockstep::Result<std::string> f(const lockstep::Metadata&);', 'authenticate_with(&Wrong::f);', 'an authenticator must be'),
    ('void f(lockstep::Write&, int); lockstep::Tasks<int> t{this, "t", &Wrong::f};', '', "a task's handler must be a member function"),
    (OUTBOX + 'int d(int, const lockstep::Delivery&); lockstep::Outbox<int, int> o{this, "o", &Wrong::d, &Wrong::h};', '',
     'it runs on another thread'),
    ('static int d(int, const lockstep::Delivery&); void h(int); lockstep::Outbox<int, int> o{this, "o", d, &Wrong::h};', '',
     "an outbox's result handler must be a member function"),
    (TABLE + 'static int k(); lockstep::Index<int, Empty, int> i{this, "i", t, k};', '', "an index's function must take a row's value"),
    ('lockstep::Counter<1> c{this, "c", "", "label"};', 'c.add(1);', 'takes exactly N labels'),
    ('lockstep::Counter<1> c{this, "c", "", "label"};', 'c.add("x");', 'add() takes the amount first'),
    ('double d = 0;', 'lockstep::Flags().add("d", d, "");', "a flag's variable must be"),
    ('lockstep::Table<double, int> t{this, "t"};', '', 'a key must be an integer'),
    ('lockstep::Table<int, std::vector<int>> t{this, "t"};', '', 'a value must be a protobuf message'),
    ('void f(int); lockstep::Timers<int> t{this, "t", &Wrong::f};', '', "a timer's handler must be a member function"),
]


def compile_source(source: str, *flags: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*COMPILER, '-std=c++23', '-fsyntax-only', *flags, '-I', ROOT, '-x', 'c++', '-'], input=source, text=True,
                          capture_output=True, check=False)


class CompileErrors(unittest.TestCase):
    def test_a_change_to_a_copy_is_an_error(self) -> None:
        source = HEADERS + 'void f(lockstep::Table<int, Empty>& t) { auto row = t.get(1); row->Clear(); t.get(1)->ByteSizeLong();\n'
        done = compile_source(source + 't.get(2)->Clear();\nt.first()->second.Clear();\nt.from(2).first()->second.Clear(); }\n')
        self.assertEqual([line.split(':')[1] for line in done.stderr.splitlines() if 'error: ' in line], ['5', '6', '7'], done.stderr)

    def test_each_wrong_use_gets_one_readable_error(self) -> None:
        source = HEADERS
        for number, (members, body, _) in enumerate(CASES):
            source += (f'namespace case{number} {{ struct Wrong : lockstep::Service {{ {members} '
                       f'Wrong() : Service("a.B") {{ {body} }} }}; }}\n')
        done = compile_source(source, NO_ERROR_LIMIT)
        errors = [line.replace("\\'", "'") for line in done.stderr.splitlines() if 'error: ' in line]
        self.assertEqual(len(errors), len(CASES), done.stderr)
        for _, _, expected in CASES:
            self.assertEqual(sum(expected in error for error in errors), sum(case[2] == expected for case in CASES), done.stderr)


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
