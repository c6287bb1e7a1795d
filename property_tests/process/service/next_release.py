#!/usr/bin/python3
"""Writes version 2 of the job queue, as its author would: with a new method, Peek, which crashes if no job is ready.
It also writes a simulator for that version.

usage: next_release.py QUEUE_FOLDER OUTPUT_FOLDER
"""
import sys
from pathlib import Path

PEEK = '''  TakeResponse peek(const SizeRequest& /*request*/) const {
    if (ready_.empty()) std::abort();
    TakeResponse response;
    response.set_body(jobs_.get(*ready_.first())->body());
    return response;
  }

'''

# The action's check is wrong on purpose.
SIMULATOR = '''#include <lockstep/simulation.h>

int main(int argc, char** argv) {
  lockstep::Simulation<jobs::Queue> simulation;
  simulation.action("put", 1, [](lockstep::TestClient& client) {
    const auto put = client.call<jobs::PutResponse>("Put", jobs::PutRequest());
    if (put) client.check(put->id() == 0, "the ID is zero");
  });
  return simulation.run(argc, argv);
}
'''


def changed(source: Path, *replacements: tuple[str, str]) -> str:
    text = source.read_text(encoding='utf-8')
    for old, new in replacements:
        assert text.count(old) == 1, f'{source} must contain {old!r} once'
        text = text.replace(old, new)
    return text


def main(queue: Path, output: Path) -> None:
    proto = changed(queue / 'jobs.proto', ('  rpc Size', '  rpc Peek(SizeRequest) returns (TakeResponse);\n  rpc Size'))
    code = changed(queue / 'queue.h', ('#pragma once', '#include <cstdlib>'), ('jobs.pb.h', 'jobs2.pb.h'),
                   ('Service("jobs.Queue") {', 'Service("jobs.Queue", 2) {\n    method("Peek", &Queue::peek).since(2);'),
                   ('  void make_ready', PEEK + '  void make_ready'))
    (output / 'jobs2.proto').write_text(proto, encoding='utf-8')
    main_function = 'int main(int argc, char** argv) { return lockstep::serve<jobs::Queue>(argc, argv); }\n'
    (output / 'queue2.cc').write_text(code + main_function, encoding='utf-8')
    (output / 'queue2_sim.cc').write_text(code + SIMULATOR, encoding='utf-8')


if __name__ == '__main__':
    main(Path(sys.argv[1]), Path(sys.argv[2]))
