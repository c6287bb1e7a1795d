#!/usr/bin/python3
"""Plants bugs that a programmer could make, each in one line.

usage: plant.py NAME SOURCE OUTPUT
       plant.py --switched ROOT OUTPUT DEPFILE

The first form plants one bug of BUGS in a copy of SOURCE. The second joins the sources of core/service and of the bank in one file that
has every bug of SWITCHED. The environment variable LOCKSTEP_BUG selects one of them when the program runs, so they share one build.

A bug's line must occur exactly once, so the build fails if a bug no longer fits the code.
"""
import sys
from pathlib import Path

# The correct text, and the wrong one.
BUGS = {
    # PlainServer: a member serves reads from its own state, however old that is.
    'stale': ('return replica.read_index(*this);', 'return on_readable();'),
    # The queue on etcd: a request that is repeated after a timeout has a second effect.
    'repeats': ('txn({is_absent("added/" + job_)},', 'txn({},'),
    # The queue on etcd: a worker that gets no response to its claim assumes that it has no job.
    'forgets': ('again(&Worker::take);  // somebody', 'machine_.end_job();  // somebody'),
}

# The file, the correct text, and a text that is wrong only if `BUG` is true.
SWITCHED = {
    # The cluster's clock compares a new leader's first stamp with its predecessor's last one.
    'old-stamp': ('core/service/machine.cc', 'if (std::exchange(store().header().last_stamp, std::nullopt))',
                  'if (!BUG && std::exchange(store().header().last_stamp, std::nullopt))'),
    # The leader stamps entries with a clock that is updated ten times a second, so timers fire up to 100 ms early.
    'coarse-stamp': ('core/service/machine.cc', '{world_.clock.now(), world_.clock.wall_now()}',
                     '{world_.clock.now() + -world_.clock.now().since_start() % base::Duration(BUG ? 100000000 : 1), '
                     'world_.clock.wall_now()}'),
    # After a tick, the leader schedules the next one only when another entry is applied.
    'one-tick': ('core/service/ticker.cc', '  is_proposed_ = false;\n  look();', '  is_proposed_ = false;\n  if (!BUG) look();'),
    # A retry runs its handler again.
    'again': ('core/service/sessions.cc', 'if (command.number > session->sequence)',
              'if (command.number + (BUG ? 1 : 0) > session->sequence)'),
    # The client repeats a write in a new session, although an attempt in the expired one may have taken effect.
    'new-session': ('core/service/client/client.cc', 'if (call_->is_in_doubt) return finish(status);',
                    'if (!BUG && call_->is_in_doubt) return finish(status);'),
    # Waiting calls miss the notifications of the entries that a snapshot replaces.
    'snapshot-wakes-none': ('core/service/machine.cc', 'if (listener_ != nullptr) listener_->on_replaced();',
                            'if (!BUG && listener_ != nullptr) listener_->on_replaced();'),
    # Erasing a key leaves its garbage row, so the key returns after a restart.
    'garbage-stays': ('core/service/tables.cc', 'if (garbage_.erase(change.before.previous) > 0)',
                      'if ((change.is_put || !BUG) && garbage_.erase(change.before.previous) > 0)'),
    # A read does not wait for a read index.
    'no-read-index': ('core/service/read_call.cc', '  begin_waiting();', '  BUG ? on_read_allowed() : begin_waiting();'),
    # The changes of a handler that fails are kept. No handler of the queue fails after a change.
    'no-rollback': ('core/service/transaction.cc', 'if (outcome.index() != 0) tables_.roll_back();',
                    'if (!BUG && outcome.index() != 0) tables_.roll_back();'),
    # The bank: a transfer to the same account credits it without debiting it.
    'oneself': ('apps/examples/bank/bank.cc', '  balances_.put(request.source(),',
                '  if (!BUG || request.source() != request.target()) balances_.put(request.source(),'),
}

SWITCH = '''#include <cstdlib>
#include <string_view>
static const char* const kPlantedBug = std::getenv("LOCKSTEP_BUG");
static bool is_planted(std::string_view bug) { return kPlantedBug != nullptr && bug == kPlantedBug; }
'''


def planted(name: str, source: Path, text: str, right: str, wrong: str) -> str:
    if text.count(right) != 1:
        sys.exit(f'{source} has `{right}` {text.count(right)} times, so `{name}` cannot be planted; adapt apps/examples/plant.py')
    return text.replace(right, wrong)


def plant_switched(root: Path, output: Path, depfile: Path) -> None:
    sources = sorted(path for path in root.glob('core/service/*.cc') if not path.name.endswith('_test.cc'))
    sources += [root / 'core/service/client/client.cc', root / 'apps/examples/bank/bank.cc']
    texts = {path: path.read_text(encoding='utf-8') for path in sources}
    for name, (file, right, wrong) in SWITCHED.items():
        texts[root / file] = planted(name, root / file, texts[root / file], right, wrong.replace('BUG', f'is_planted("{name}")'))
    output.write_text(SWITCH + ''.join(f'#line 1 "{path.relative_to(root)}"\n{text}' for path, text in texts.items()), encoding='utf-8')
    inputs = [*texts, root / 'core/service/meson.build']  # the last one changes when a source is added
    depfile.write_text(f'{output}: ' + ' '.join(str(path).replace(' ', '\\ ') for path in inputs) + '\n', encoding='utf-8')


def main(name: str, *arguments: str) -> None:
    paths = [Path(argument) for argument in arguments]
    if name == '--switched':
        return plant_switched(*paths)
    source, output = paths
    output.write_text(planted(name, source, source.read_text(encoding='utf-8'), *BUGS[name]), encoding='utf-8')


if __name__ == '__main__':
    main(*sys.argv[1:])
