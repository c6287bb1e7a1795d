#!/usr/bin/python3
"""Plants bugs that a programmer could make, each in one line.

usage: plant.py NAME SOURCE OUTPUT
       plant.py --switched ROOT OUTPUT DEPFILE

The first form plants one bug of BUGS in a copy of SOURCE. The second joins the sources of core/service, the queue and the bank
in one program that has every bug of SWITCHED. The environment variable LOCKSTEP_BUG selects one of them when the program
runs, so they share one build. A bug whose name begins with `bank-` selects the bank's simulation, and any other the queue's.

A bug's line must occur exactly once, so the build fails if a bug no longer fits the code.
"""
import re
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

QUEUE, BANK = 'apps/examples/queue/queue.h', 'apps/examples/bank/bank.cc'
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
    'bank-no-rollback': ('core/service/transaction.cc', 'if (outcome.index() != 0) tables_.roll_back();',
                         'if (!BUG && outcome.index() != 0) tables_.roll_back();'),

    # Bugs of the services themselves. Timers:
    # An acknowledgement leaves the job's timer, which later makes the erased job ready.
    'timer-stays': (QUEUE, '!taken_.cancel(request.id())', '!(BUG ? taken_.contains(request.id()) : taken_.cancel(request.id()))'),
    # A job that is taken again gets no timer, so it is lost if its second worker fails too.
    'one-timer': (QUEUE, '    taken_.set(*id,', '    if (!BUG || job.attempts() == 1) taken_.set(*id,'),
    # The visibility timeout counts from the start of cluster time.
    'timer-from-zero': (QUEUE, 'at.now + std::chrono', '(BUG ? lockstep::Time() : at.now) + std::chrono'),
    # A job that returns after its timeout wakes no waiting worker.
    'timer-wakes-none': (QUEUE, '    at.notify(has_work_);', '    if (!BUG || id == at.index) at.notify(has_work_);'),
    # Retries:
    # A worker can acknowledge a job that has timed out and gone to another worker.
    'late-ack': (QUEUE, 'job->attempts() != request.attempt()', '(!BUG && job->attempts() != request.attempt())'),
    # Opening an account again empties it.
    'bank-reopen': (BANK, 'if (!balances_.contains(account))', 'if (BUG || !balances_.contains(account))'),
    # Nondeterminism:
    # Job IDs come from a member variable, which a restart resets.
    'id-in-memory': (QUEUE, '    job.set_body(request.body());', '    job.set_body(request.body());\n    if (BUG) at.index = ++last_id_;'),
    # The deadline gets a random jitter.
    'random-jitter': (QUEUE, 'milliseconds(timeout_ms)', 'milliseconds(timeout_ms + (BUG ? unsigned(std::rand()) % 1000 : 0))'),
    # An error message has the time of the member's own clock. The session stores it.
    'bank-clock': (BANK, '"no account is called " + account',
                   '"no account is called " + account + (BUG ? std::to_string(std::clock()) : "")'),
    # A balance is cached in a member variable, which keeps the debit of a transfer that fails.
    'bank-cache': (BANK, '  const std::optional<std::uint64_t> funds = balances_.get(request.source());',
                   '  const bool is_cached = BUG && debited_.first == request.source();\n'
                   '  const std::optional<std::uint64_t> funds = is_cached ? debited_.second : balances_.get(request.source());\n'
                   '  if (funds && *funds >= request.amount()) debited_ = {request.source(), *funds - request.amount()};'),
    # Others:
    # A transfer to the same account credits it without debiting it.
    'bank-oneself': (BANK, '  balances_.put(request.source(),',
                     '  if (!BUG || request.source() != request.target()) balances_.put(request.source(),'),
    # An account may be overdrawn by one.
    'bank-overdraft': (BANK, 'if (*funds < request.amount())', 'if (*funds + (BUG ? 1 : 0) < request.amount())'),
}
# The member variables that those bugs use.
VARIABLES = {QUEUE: 'Id last_id_ = 0;', 'apps/examples/bank/bank.h': 'std::pair<std::string, std::uint64_t> debited_;'}

SWITCH = '''#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string_view>
static const char* const kPlantedBug = std::getenv("LOCKSTEP_BUG");
static bool is_planted(std::string_view bug) { return kPlantedBug != nullptr && bug == kPlantedBug; }
'''

# With LOCKSTEP_CHECKS=none the simulation has no model and no predicates. The command `property` runs find_counterexample().
MAIN = '''int main(int argc, char** argv) {
  const bool is_bank = kPlantedBug != nullptr && std::string_view(kPlantedBug).starts_with("bank-");
  lockstep::detail::Workload workload = is_bank ? bank::BankSimulation().workload() : jobs::QueueSimulation().workload();
  if (const char* const checks = std::getenv("LOCKSTEP_CHECKS"); checks != nullptr && std::string_view(checks) == "none") {
    workload.make_model = nullptr;
    std::erase_if(workload.checks, [](const auto& check) { return check.kind != lockstep::detail::Check::Kind::sometimes; });
  }
  if (argc != 2 || std::string_view(argv[1]) != "property") return run_simulation(workload, argc, argv);
  const std::string failure = find_counterexample(workload, 1000);
  std::fputs(failure.c_str(), stdout);
  return failure.empty() ? 0 : 1;
}
'''


def planted(name: str, source: Path, text: str, right: str, wrong: str) -> str:
    if text.count(right) != 1:
        sys.exit(f'{source} has `{right}` {text.count(right)} times, so `{name}` cannot be planted; adapt apps/examples/plant.py')
    return text.replace(right, wrong)


def plant_switched(root: Path, output: Path, depfile: Path) -> None:
    sources = sorted(path for path in root.glob('core/service/*.cc') if not path.name.endswith('_test.cc'))
    sources += [root / name for name in ('core/service/restore/backup_file.cc', 'core/service/client/client.cc', *VARIABLES, BANK, 'apps/examples/bank/simulation.h',
                                         'apps/examples/queue/simulation.h')]
    # The examples' headers are part of the text.
    texts = {path: re.sub(r'#pragma once|#include "apps/examples/.*"', '', path.read_text(encoding='utf-8')) for path in sources}
    for file, variable in VARIABLES.items():
        texts[root / file] = planted(variable, root / file, texts[root / file], '\n};', f' {variable}\n}};')
    for name, (file, right, wrong) in SWITCHED.items():
        texts[root / file] = planted(name, root / file, texts[root / file], right, wrong.replace('BUG', f'is_planted("{name}")'))
    joined = ''.join(f'#line 1 "{path.relative_to(root)}"\n{text}' for path, text in texts.items())
    output.write_text(SWITCH + joined + MAIN, encoding='utf-8')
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
