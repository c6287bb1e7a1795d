#!/usr/bin/python3
"""What it costs a member to look at its requests: instructions per put and range as it is, with tracing of none, and with traces of all.

usage: insight.py LOCKSTEPD [CALLS]      under valgrind, which runs some fifty times slower

Traces of one call in a hundred cost a hundredth of what the last row has more than the one before. What looking for slow requests costs is
the part of the first row that callgrind_annotate shows for call_observer.h, timeline.h and request_observer.h.
"""
import os
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'interop'))
from member import Member, free_port  # noqa: E402
from users import User, measure  # noqa: E402


def main(program: str, calls: int) -> None:
    """One member, which starts anew for each row. No collector listens: to send traces costs what they are, not where they go."""
    tracing = ['--enable-distributed-tracing', f'--distributed-tracing-address=127.0.0.1:{free_port()}']
    with tempfile.TemporaryDirectory() as folder:
        data = os.path.join(folder, 'data')
        valgrind = ['valgrind', '--tool=callgrind', f'--callgrind-out-file={data}.out']
        print(f'{"instructions per":30} {"put":>9} {"range":>9}')
        for name, flags in (('as it is', []), ('tracing of none', tracing),
                            ('traces of all', [*tracing, '--distributed-tracing-sampling-rate=1000000'])):
            with Member(os.path.abspath(program), data, prefix=valgrind, flags=flags) as member:
                measure(name, member, calls, User(member.client_port))


if __name__ == '__main__':
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(sys.argv[1], int(sys.argv[2]) if len(sys.argv) == 3 else 1000)
