#!/usr/bin/python3
"""Plants bugs that a programmer could make, each in one line.

usage: plant.py NAME SOURCE... OUTPUT
       plant.py --switched ROOT OUTPUT DEPFILE

The first form plants one bug of BUGS or SWITCHED in a copy of the first SOURCE, and appends the others, which may include it.

The second joins the sources of the framework and of four services in one program that has every bug of SWITCHED. The environment
variable LOCKSTEP_BUG selects one of them when the program runs, so they share one build. A bug's name selects the simulation: `bank-`,
`orders-`, `features-`, or otherwise the queue's.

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
ORDERS = 'apps/examples/orders/orders.h'
MIGRATION = 'lockstep/migration.cc'
KEYS, METHODS = 'core/service/state/idempotency_keys.cc', 'core/service/request/methods.cc'
TABLES, KEY_TABLE = 'core/service/state/tables.cc', 'storage/sqlite/key_table.cc'
SCHEDULER = 'core/service/state/scheduler.cc'
# The file, the correct text, and a text that is wrong only if `BUG` is true.
SWITCHED = {
    # The cluster's clock compares a new leader's first stamp with its predecessor's last one.
    'old-stamp': ('core/service/state/machine.cc', 'if (std::exchange(state_.header().last_stamp',
                  'if (!BUG && std::exchange(state_.header().last_stamp'),
    # The leader stamps entries with a clock that is updated ten times a second, so timers fire up to 100 ms early.
    'coarse-stamp': ('core/service/state/machine.cc', '{world_.clock.now(), world_.clock.wall_now()}',
                     '{world_.clock.now() + -world_.clock.now().since_start() % base::Duration(BUG ? 100000000 : 1), '
                     'world_.clock.wall_now()}'),
    # The leader does not notice that its tick was applied, so it proposes only one in each term.
    'one-tick': ('core/service/leader/ticker.cc', '  is_proposed_ = false;\n  schedule_tick();', '  is_proposed_ = BUG;\n  schedule_tick();'),
    # A retry runs its handler again.
    'again': ('core/service/state/sessions.cc', 'if (command.number > session->sequence)',
              'if (command.number + (BUG ? 1 : 0) > session->sequence)'),
    # The client repeats a write in a new session, although an attempt in the expired one may have taken effect.
    'new-session': ('core/service/client/client.cc', 'if (call_->is_in_doubt) return finish(status);',
                    'if (!BUG && call_->is_in_doubt) return finish(status);'),
    # Waiting calls miss the notifications of the entries that a snapshot replaces.
    'snapshot-wakes-none': ('core/service/state/machine.cc', 'state_.listener()->on_all_changed();',
                            'BUG ? void() : state_.listener()->on_all_changed();'),
    # Erasing a key leaves its garbage row, so the key returns after a restart.
    'garbage-stays': (TABLES, 'if (!change.is_kept[i]) obsolete_',
                      'if (!change.is_kept[i] && !(BUG && i > 0 && !change.is_put)) obsolete_'),
    # An erased row stays in the cache.
    'erased-row-is-cached': (TABLES, '  if (cached != nullptr) cache_->erase(*cached);\n  tables_',
                             '  if (cached != nullptr && !BUG) cache_->erase(*cached);\n  tables_'),
    # An evicted row does not give its newest ID to the index.
    'ledger-eviction-loses-id': (TABLES, 'if (row.is_ahead_of_index) set_', 'if (!BUG && row.is_ahead_of_index) set_'),
    # A value that has grown too large for the cache leaves its predecessor there.
    'ledger-old-value-is-cached': (TABLES, '} else if (cached != nullptr) {', '} else if (cached != nullptr && !BUG) {'),
    # A rollback leaves the new value in the cache.
    'bank-rollback-keeps-value': (TABLES, 'cache_->peek(change.table, key)) cache_->erase', 'BUG ? nullptr : cache_->peek(change.table, key)) cache_->erase'),
    # A rollback does not give the index the ID that only the cache had.
    'bank-rollback-loses-id': (TABLES, 'return set_newest_row(change.table,', 'return BUG ? void() : set_newest_row(change.table,'),
    # After a rollback, the row that the handler has superseded still counts as garbage.
    'bank-rollback-keeps-garbage': (TABLES, '  update_garbage(change, true);', '  if (!BUG) update_garbage(change, true);'),
    # A row is also dropped from a sealed batch, which may reach the files without the row that has superseded it.
    'ledger-drop-from-sealed-batch': ('storage/sqlite/tail.cc', '  const auto found = rows(bucket).find(id);\n  if (found != ',
                                      '  if (BUG && sealed_.size() > 1 && sealed_.back()->appended.find(id)) {\n'
                                      '    sealed_bytes_ -= sealed_.back()->written_bytes();\n'
                                      '    sealed_.back()->appended.drop(id);\n'
                                      '    return static_cast<void>(sealed_bytes_ += sealed_.back()->written_bytes());\n'
                                      '  }\n  const auto found = rows(bucket).find(id);\n  if (found != '),
    # A read misses the rows of the batch that is being written.
    'ledger-sealed-rows-not-read': ('storage/sqlite/tail.cc', 'return batch != sealed_.end() ?', 'return !BUG && batch != sealed_.end() ?'),
    # A batch is committed without its last pack.
    'ledger-last-pack-is-lost': (KEY_TABLE, 'base::Status inserted = insert_pack();\n  if (inserted) inserted',
                                 'if (BUG) packed_.clear();\n  base::Status inserted = insert_pack();\n  if (inserted) inserted'),
    # Deleting one row of a pack deletes the others too.
    'ledger-pack-loses-neighbours': (KEY_TABLE, 'if (pack_.empty()) return count;', 'if (BUG || pack_.empty()) return count;'),
    # A read does not wait for a read index.
    'no-read-index': ('core/service/request/read_call.cc', '  begin_waiting();', '  BUG ? on_read_allowed() : begin_waiting();'),
    # The changes of a handler that fails are kept. No handler of the queue fails after a change.
    'bank-no-rollback': ('core/service/state/transaction.cc', 'is_success(outcome)) tables_.roll_back();',
                         'is_success(outcome) && !BUG) tables_.roll_back();'),

    # A member that has crashed while it replayed an entry claims that it was its first attempt.
    'features-replay-is-proof': ('core/service/crash/gate.cc', 'std::min(never_completed_from_, request.first_new);',
                                 'std::min(never_completed_from_, BUG ? base::LogIndex(1) : request.first_new);'),
    # The leader takes a member that does not respond for one that has crashed.
    'features-silence-is-proof': ('core/service/crash/judgement.cc', 'if (!member.report) return " does not respond',
                                  'if (!member.report) return BUG ? "" : " does not respond'),
    # The leader takes its own record for that of each member that responds.
    'features-own-proof-for-all': ('core/service/crash/judgement.cc', '  if (!member.report) return nullptr;',
                                    '  if (!member.report || BUG) return member.report ? &own : nullptr;'),
    # A member runs an entry again without a `retry` in the log, so an earlier promise of its own may still skip it.
    'features-retry-at-once': ('core/service/crash/gate.cc', 'if (!Rules::at(', 'if (BUG || !Rules::at('),
    # Only the members that have crashed in an entry honour its skip.
    'features-skip-needs-record': ('core/service/crash/gate.cc', 'if (command.kind == CommandKind::skip) skips_.push_back(command);',
                                   'if (command.kind == CommandKind::skip && !(BUG && records_.empty())) skips_.push_back(command);'),
    # A blocked member accepts the snapshot of any member that has applied the entry.
    'trusts-any-state': ('core/service/recovery/state_poll.cc', 'if (node::is_state_confirmed(', 'if (BUG || node::is_state_confirmed('),
    # The backup of a member with the CORRUPT alarm looks like any other.
    'corrupt-backup-not-marked': ('core/service/server/running_service.cc', 'node::may_be_corrupt(context_.machine) ?',
                                  '!BUG && node::may_be_corrupt(context_.machine) ?'),
    # The archiver keeps the base that a diverged member has given it.
    'archive-keeps-diverged-base': ('core/archive/writer.cc', 'if (agreed || entry.is_amendment())',
                                    'if ((!BUG && agreed) || entry.is_amendment())'),
    # Kills at one place add up, although it has returned between them.
    'features-kills-add-up': ('core/service/crash/running_note.cc', '  slot.deaths = 0;', '  if (!BUG) slot.deaths = 0;'),
    # The leader fires each timer a tenth of a second late.
    'timer-is-late': ('core/service/leader/ticker.cc', 'remaining = timer->at - header.now;',
                      'remaining = timer->at - header.now + std::chrono::milliseconds(BUG ? 100 : 0);'),
    # No change wakes a waiting write. It succeeds all the same, because its client tries another member after some seconds.
    'writes-never-woken': ('core/service/request/waiters.cc', 'void Waiters::wake_next(WaitLine& line) {',
                           'void Waiters::wake_next(WaitLine& line) {\n  if (BUG && Kind{line.name.front()} != Kind::read) return;'),
    # A live query runs only at every second change.
    'features-stream-is-late': ('core/service/request/live_query.cc', 'void LiveQuery::schedule_run() {',
                                'void LiveQuery::schedule_run() {\n  if (BUG && joining_.is_empty() && !std::exchange(must_run_, true)) return;'),
    # A client that resumes a live query passes on the response that it already had.
    'features-stream-repeats': ('core/service/client/stream_client.cc', 'if (std::exchange(last_hash_, hash) == hash)',
                                'if (std::exchange(last_hash_, hash) == hash && !BUG)'),
    # A handler is enabled as soon as the leader has a new build.
    'features-enabled-too-early': ('core/service/recovery/build_monitor.cc', 'running.insert(report.build());',
                                   'if (!BUG) running.insert(report.build());'),
    # A starting build compares only the first row of an index.
    'keys-index-sampled-once': ('core/service/recovery/start_check.cc', 'if (position == count)', 'if (BUG || position == count)'),
    # Below feature level 20, a write that sets a failed timer again leaves it in the list of failed work.
    'reminders-failed-timer-stays': ('core/service/state/earlier/failed_list.cc', 'if (work.kind == WorkKind::timer) rows.put(',
                                     'if (!BUG && work.kind == WorkKind::timer) rows.put('),
    # A client keeps its position in a history that a restore has ended.
    'features-keeps-foreign-position': ('core/service/client/client.cc', 'if (status == foreign_position())',
                                        'if (!BUG && status == foreign_position())'),
    # An archiver writes a record for each poll of an idle cluster.
    'archive-grows-when-idle': ('core/archive/writer.cc', 'if (log_ && batch.entries().empty() &&', 'if (!BUG && log_ && batch.entries().empty() &&'),
    # A restore to the end is refused whenever a bucket has several archives.
    'archive-end-always-in-doubt': ('core/archive/target.cc', 'if (ends_its_archive && !is_continued_by(*other, newest))',
                                    'if (ends_its_archive && (BUG || !is_continued_by(*other, newest)))'),
    # An edit does not create a row.
    'last-profiles-edit-creates-nothing': ('core/service/state/edits.cc', '    if (row.erases()) continue;',
                                           '    if (row.erases() || (BUG && row.expected_digest().empty())) continue;'),
    # Deaths that leave no record are not counted, so a member restarts for ever.
    'features-kills-not-noted': ('core/service/crash/running_note.cc', 'slot.is_running = 1;', 'slot.is_running = BUG ? 0 : 1;'),
    # One kill in a handler blocks the member.
    'features-one-kill-blocks': ('core/service/crash/running_note.cc', 'slot.deaths < deaths_to_blame',
                                 '!BUG && slot.deaths < deaths_to_blame'),
    # A handler goes on with an index that is being filled.
    'accounts-index-looks-empty': ('lockstep/index.cc', 'if (definition_.reads_may_throw)',
                                   'if (!BUG && definition_.reads_may_throw)'),
    # A handler goes on with an empty row in the place of a damaged one.
    'accounts-row-looks-empty': ('lockstep/service.cc', 'if (rows.has_lost_row)',
                                 'if (!BUG && rows.has_lost_row)'),
    # A new cluster runs the hooks of all versions in one entry.
    'accounts-versions-share-entry': ('core/service/leader/versions.cc', 'if (version > machine',
                                      'if (!BUG && version > machine'),
    # An index stays incomplete after a skipped step.
    'accounts-fill-not-resumed': (SCHEDULER, 'blocks_version = is_fill(parked.table)', 'blocks_version = (!BUG && is_fill(parked.table))'),
    # A hook that has crashed never runs again.
    'accounts-hook-not-retried': ('core/service/leader/versions.cc', 'if (!hook ||', 'if (BUG || !hook ||'),
    # The version rises during a CORRUPT alarm.
    'accounts-version-ignores-alarm': ('core/service/state/version_keeper.cc', 'is_frozen() const { return',
                                       'is_frozen() const { return !BUG &&'),
    # A timer that must wait is set again for later.
    'accounts-timers-lose-deadline': ('core/service/state/earlier/earlier_work.cc', 'if (entry.rules.keeps_work || header',
                                      'if ((!BUG && entry.rules.keeps_work) || header'),
    # A timer or a result whose handler has crashed is gone.
    'accounts-failed-work-dropped': ('core/service/state/earlier/earlier_work.cc', 'if (!entry.rules.keeps_work) {',
                                     'if (BUG || !entry.rules.keeps_work) {'),
    # The metrics, and so doctor, do not show stuck work.
    'accounts-failed-work-hidden': ('core/service/recovery/unfinished_work.cc', 'UnfinishedWork& one : work) {',
                                    'UnfinishedWork& one : work) {\n    if (BUG) break;'),
    # A member that lags refuses a new method.
    'accounts-lagging-lacks-method': ('core/service/request/methods.cc', '  begin_waiting();',
                                      '  BUG ? on_read_allowed() : begin_waiting();'),
    # A held copy delivers its outbox.
    'accounts-held-copy-delivers': ('core/service/leader/outbox_sender.cc', 'machine.work().holds_outboxes() ||',
                                    '(!BUG && machine.work().holds_outboxes()) ||'),
    # A stream resumes in a restored cluster.
    'accounts-stream-crosses-restore': ('core/service/client/stream_client.cc', 'if (!history_.empty())',
                                        'if (!BUG && !history_.empty())'),
    # A member runs a build that does not fit its stored schema.
    'profiles-schema-not-compared': ('core/service/state/store.cc', 'return is_too_old(header_',
                                     'return BUG || is_too_old(header_'),
    # Another build may replay the log with another result.
    'profiles-replay-not-checked': ('core/service/state/build_check.cc', 'if (!is_compared ||',
                                    'if (BUG || !is_compared ||'),
    # A replay that will be refused reaches the store.
    'profiles-replay-is-stored': ('core/service/state/build_check.cc', 'withhold_batches(true)',
                                  'withhold_batches(!BUG)'),
    # A changed index function only gets a warning.
    'profiles-index-not-sampled': ('core/service/state/index_comparison.cc', 'if (is_entry ? expected',
                                   'if (BUG) return "";\n  if (is_entry ? expected'),
    # A build runs calls below its oldest version.
    'profiles-old-state-runs': ('core/service/state/machine.cc', 'if (old_version == 0) return', 'if (BUG || old_version == 0) return'),
    # A member drops the key from a write.
    'keys-header-is-ignored': (METHODS, 'if (!header) return', 'if (BUG || !header) return'),
    # All callers share their keys.
    'keys-shared-by-callers': (KEYS, 'hash.add(caller);', 'if (!BUG) hash.add(caller);'),
    # Another request with a used key gets the first one's response.
    'keys-request-not-compared': (KEYS, '&& is_same_request(command, hash))', '&& (BUG || is_same_request(command, hash)))'),
    # A full store evicts its oldest key.
    'keys-evicted-when-full': (KEYS, 'if (is_full(command) && oldest()', 'if (!BUG && is_full(command) && oldest()'),
    # A key lasts for a tenth of its lifetime.
    'keys-expire-early': (METHODS, '(definition.keys.lifetime)', '(definition.keys.lifetime / (BUG ? 10 : 1))'),
    # After a restart or a snapshot, a member does not find the stored keys.
    'keys-index-not-loaded': ('core/service/state/store.cc', 'if (parts.table == tables_', 'if (!BUG && parts.table == tables_'),
    # The timer is not set again while keys are left.
    'keys-timer-stops': (KEYS, 'if (rows_.size(schema_.keys()) == 0)', 'if (BUG || rows_.size(schema_.keys()) == 0)'),
    # A drop does not wait for pending work.
    'profiles-drop-ignores-work': ('core/service/state/drops.cc', 'if (!after.find(name)->discards_work',
                                   'if (!BUG && !after.find(name)->discards_work'),
    # Erasing dropped timers leaves their deadlines.
    'profiles-drop-keeps-deadlines': ('core/service/state/drops.cc', 'if (are_timers)',
                                      'if (!BUG && are_timers)'),
    # The rows of a dropped table stay.
    'profiles-drop-is-not-erased': ('core/service/leader/drop_eraser.cc', 'if (tables.empty())',
                                    'if (BUG || tables.empty())'),
    # A retired write still runs.
    'profiles-retired-method-runs': ('core/service/state/calls.cc', '!known && state_.is_retired', '!BUG && !known && state_.is_retired'),
    # An edit overwrites a row that has changed since its preview.
    'profiles-edit-overwrites': ('core/service/state/edits.cc', 'if (row_digest(',
                                 'if (!BUG && row_digest('),
    # An edit leaves the index entries of the rows that it erases.
    'last-profiles-edit-skips-index': ('core/service/state/edits.cc', 'follow(table, row.key(), std', 'if (!BUG) follow(table, row.key(), std'),
    # The next version begins while a hook's task is still running.
    'totals-version-overtakes-task': ('core/service/leader/versions.cc', 'return has_data && ', 'return !BUG && has_data && '),
    # The next version begins while a declared migration is still running.
    'stock-version-overtakes-migration': ('core/service/state/state.cc', 'true, !declared_.', 'true, !BUG && !declared_.'),
    # A copy keeps the rows of an erased source row.
    'stock-copy-misses-erasure': (MIGRATION, 'if (rows_.interruption) return;', 'if (rows_.interruption || (BUG && !value)) return;'),
    # Of two rows that get one key, the later one wins.
    'stock-copy-overwrites': (MIGRATION, 'if (rows_.contains(own_.target, key))', 'if (!BUG && rows_.contains(own_.target, key))'),
    # A rewrite converts a row that a handler has put in its new form.
    'stock-rewrite-converts-twice': (MIGRATION, 'else if (has_old_form(key))', 'else if (!BUG && has_old_form(key))'),
    # A handler reads a row in its old form.
    'stock-rewrite-shows-old-row': (MIGRATION, 'if (rewrite->is_rewrite && rewrite.is_running() &&', 'if (!BUG && rewrite->is_rewrite && rewrite.is_running() &&'),
    # A member serves with another function for a copy that has begun.
    'stock-copy-not-sampled': ('core/service/state/migrations.cc', 'if (*stored != copied_value)', 'if (!BUG && *stored != copied_value)'),
    # A member uses a function of or_else() before the others have it.
    'stock-fallback-not-agreed': (MIGRATION, 'convert_row(own_, own_.agreed.fallback_count,',
                                  'convert_row(own_, (BUG ? own_.declared : own_.agreed).fallback_count,'),
    # A member accepts a build whose hook would never run.
    'stock-late-hook-accepted': ('core/service/evolution/comparison.cc', 'if (version > stored_.version || stored_.hooks',
                                 'if (BUG || version > stored_.version || stored_.hooks'),
    # A member that waits to be finalized lets the leader raise the version.
    'stock-finalization-ignored': ('core/service/leader/schema_monitor.cc', 'set_schema_hash(holds_version(context) ?',
                                   'set_schema_hash(!BUG && holds_version(context) ?'),
    # A restored cluster passes its versions as a new one does, and runs all hooks before any task.
    'totals-restore-overtakes-task': ('core/service/leader/versions.cc', 'machine.is_founded() || context.is_restored))',
                                      'machine.is_founded() || (!BUG && context.is_restored)))'),
    # A restored cluster runs the hooks of several versions in one entry.
    'totals-restore-skips-version': ('core/service/leader/versions.cc', 'definition.hooks) stop_at(hook.version);',
                                     'definition.hooks) if (!BUG || machine.is_founded()) stop_at(hook.version);'),
    # A timer or a task that throws is gone.
    'reminders-failed-timer-is-lost': (SCHEDULER, 'if (work.kind == WorkKind::timer) entry.rows.park(place);',
                                       'if (BUG && work.kind == WorkKind::timer && is_failure(place.reason)) return;\n'
                                       '  if (work.kind == WorkKind::timer) entry.rows.park(place);'),
    # A member that applies an entry late runs its work, although the log says that it has failed.
    'reminders-confirmed-error-runs': ('core/service/crash/gate.cc', 'if (command.kind == CommandKind::confirm_error)',
                                       'if (!BUG && command.kind == CommandKind::confirm_error)'),
    # A key or a session stores an exception's text.
    'reminders-exception-is-stored': ('core/service/state/calls.cc', 'has_thrown && rules', '!BUG && has_thrown && rules'),
    # The leader does not ask for room before a tick.
    'reminders-ticks-ignore-limits': ('core/service/leader/ticker.cc', 'const bool may_grow = context_', 'const bool may_grow = BUG || context_'),
    # A restore ignores the backup's feature level.
    'reminders-restore-loses-level': ('core/service/backup/backup_file.cc', '.level = level,', '.level = BUG ? level_ : level,'),
    # A command is never too old for its key.
    'reminders-old-command-runs': ('core/service/request/methods.cc', 'command.number = is_stored ?',
                                   'command.number = BUG ? std::uint64_t{1} << 40U : is_stored ?'),
    # A kill after a handler has returned looks like one within it.
    'reminders-storing-is-skipped': ('core/service/crash/running_note.cc', '= has_returned ?', '= !BUG && has_returned ?'),
    # A skip drops all timers of its tick.
    'skips-whole-tick': ('core/service/state/crash_counter.cc', 'return skip.step == entry.step;',
                         'return BUG || skip.step == entry.step;'),
    # Crashes outside the log are not counted, so a read kills members for ever.
    'features-reads-not-counted': ('core/service/crash/gate.cc', 'if (record.build == build_ && std::find',
                                   'if (!BUG && record.build == build_ && std::find'),

    # A scan that finds no row does not record its range, so a new row wakes nothing.
    'features-empty-scan': ('lockstep/scan.cc', 'if (!rows.tracks_scans) return next;',
                            'if (!rows.tracks_scans || (BUG && !next)) return next;'),
    # Erasing a row wakes nothing.
    'features-erase-wakes-none': ('core/service/request/waiters.cc', '  set_wake_key(key_, table, key, limits_);',
                                  '  if (BUG && !is_put) return;\n  set_wake_key(key_, table, key, limits_);'),
    # A stream begins without a read index.
    'features-no-read-index': ('core/service/request/stream.cc', '  begin_waiting();', '  BUG ? on_read_allowed() : begin_waiting();'),
    # A live query does not notice that its slow client has caught up.
    'features-blocked-for-ever': ('core/service/request/live_query.cc', '{ query_->join(*this); }', '{ if (!BUG) query_->join(*this); }'),
    # A cursor runs its handler before it knows that there is room for the message.
    'features-dropped-message': ('core/service/request/cursor_stream.cc', '    if (!has_room()) return context_.waiters.leave(*this);',
                                 '    if (BUG && !call_->has_room(context_.limits.unread_bytes_max)) context_.read(method_, request_, caller_);\n'
                                 '    if (!has_room()) return context_.waiters.leave(*this);'),
    # The client resumes a cursor from its first position.
    'features-resumes-from-start': ('core/service/client/stream_client.cc', '    lockstep::detail::copy_position(',
                                    '    if (!BUG) lockstep::detail::copy_position('),
    # A stale read ignores the client's position.
    'features-ignores-position': ('core/service/request/read_call.cc', '(!oldest_ || context_.has_reached(*oldest_))',
                                  '(BUG || !oldest_ || context_.has_reached(*oldest_))'),
    # A member that leads again continues behind the requests of its earlier term.
    'features-old-outbox-cursor': ('core/service/leader/outbox_sender.cc', '  newest_.clear();', '  if (!BUG) newest_.clear();'),
    # A failed request is never tried again.
    'features-no-retry': ('core/service/leader/outbox_sender.cc', '  retries_.emplace(', '  if (!BUG) retries_.emplace('),
    # Each attempt has a key of its own.
    'features-key-per-attempt': ('core/service/leader/outbox_sender.cc', '  attempt.key = row->key;',
                                 '  attempt.key = row->key + (BUG && attempt.request.attempt > 1 ? "-again" : "");'),
    # A result leaves its request in the outbox, so the next leader delivers it again and its handler runs twice.
    'features-request-stays': (SCHEDULER, '  entry.rows.erase(table, result.row);', '  if (!BUG) entry.rows.erase(table, result.row);'),
    # A row whose index key changes keeps its old entry.
    'features-old-entry-stays': ('lockstep/index.cc', 'if (before) rows.erase(', 'if (before && !(BUG && after)) rows.erase('),
    # Each step that fills an index begins one row too late.
    'features-fill-skips-row': ('lockstep/index.cc', 'duplicates, *key)', 'duplicates, BUG ? *key + \'\\0\' : *key)'),
    # A unique index admits duplicates.
    'features-not-unique': ('lockstep/index.cc', 'if (index.is_unique && uniqueness',
                            'if (!BUG && index.is_unique && uniqueness'),
    # An upgrade runs the handlers of the earlier versions again.
    'features-hook-runs-again': ('core/service/state/version_keeper.cc', 'if (hook.version <= before) continue;',
                                 'if (!BUG && hook.version <= before) continue;'),
    # A stream opens although the authenticator has rejected it.
    'orders-stream-let-in': ('core/service/request/methods.cc', '  if (!caller) {\n    call.finish(',
                             '  if (BUG && !caller) caller = std::string();\n  if (!caller) {\n    call.finish('),

    # Bugs of the services themselves. Timers:
    # An acknowledgement leaves the job's timer, which later makes the erased job ready.
    'timer-stays': (QUEUE, '!taken_.cancel(request.id())', '!(BUG ? taken_.contains(request.id()) : taken_.cancel(request.id()))'),
    # A job that is taken again gets no timer, so it is lost if its second worker fails too.
    'one-timer': (QUEUE, '    taken_.set(*id,', '    if (!BUG || job.attempts() == 1) taken_.set(*id,'),
    # The visibility timeout counts from the start of cluster time.
    'timer-from-zero': (QUEUE, 'at.now + std::chrono', '(BUG ? lockstep::Time() : at.now) + std::chrono'),
    # Jobs are handed out only after a certain time, for which no timer is set.
    'waits-for-time': (QUEUE, 'if (!id) return at.wait();',
                       'if (!id || (BUG && at.now.time_since_epoch() < std::chrono::hours(1))) return at.wait();'),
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
    # Outboxes, streams and tasks:
    # The delivery function does not send the request's key, but one for each attempt.
    'orders-no-key': (ORDERS, 'post(delivery.key, form)', 'post(BUG ? form + std::to_string(delivery.attempt) : delivery.key, form)'),
    # A declined payment counts as a failure, so it is tried for ever.
    'orders-declined-for-ever': (ORDERS, 'if (*status == 402)', 'if (!BUG && *status == 402)'),
    # The result handler changes only a copy of the row.
    'orders-changes-copy': (ORDERS, '    order.set_status(status);',
                            '    if (BUG) return orders_.get(order.id())->set_status(status);\n    order.set_status(status);'),
    # Events are sorted by their order, so the payment of an earlier order lands behind a cursor.
    'orders-event-behind-cursor': (ORDERS, '{order.customer(), at.index}',
                                   '{order.customer(), BUG ? 2 * order.id() + (order.status() == PENDING ? 0 : 1) : at.index}'),
    # The task never finds its end.
    'orders-endless-task': (ORDERS, 'else return lockstep::Step::done;', 'else if (!BUG) return lockstep::Step::done;'),
    # A method uses the new index without waiting for the new version.
    'orders-index-too-early': (ORDERS, '&Orders::forget).since(2)', '&Orders::forget).since(BUG ? 1 : 2)'),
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
  const std::string_view bug = kPlantedBug != nullptr ? kPlantedBug : "";
  lockstep::detail::Workload workload = bug.starts_with("bank-")       ? bank::BankSimulation().workload()
                                        : bug.starts_with("orders-")   ? shop::OrdersSimulation().workload()
                                        : bug.starts_with("ledger-")   ? ledger::LedgerSimulation().workload()
                                        : bug.starts_with("last-profiles-") ? service::testing::LastProfilesSimulation().workload()
                                        : bug.starts_with("profiles-") ? service::testing::ProfilesSimulation().workload()
                                        : bug.starts_with("totals-")   ? service::testing::TotalsSimulation().workload()
                                        : bug.starts_with("stock-")    ? service::testing::StockSimulation().workload()
                                        : bug.starts_with("accounts-") ? service::testing::AccountsSimulation().workload()
                                        : bug.starts_with("reminders-") ? service::testing::RemindersSimulation().workload()
                                        : bug.starts_with("keys-") ? service::testing::KeysSimulation().workload()
                                        : bug.starts_with("features-") ? service::testing::FeaturesSimulation().workload()
                                                                       : jobs::QueueSimulation().workload();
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


def joinable_text(path: Path) -> str:
    """The text of a file that is joined with the examples' headers that it includes."""
    return re.sub(r'#pragma once|#include "apps/examples/.*"', '', path.read_text(encoding='utf-8'))


def plant_one(name: str, source: Path, others: list[Path], output: Path) -> None:
    right, wrong = BUGS[name] if name in BUGS else SWITCHED[name][1:]
    text = planted(name, source, joinable_text(source), right, wrong.replace('BUG', 'true'))
    output.write_text(text + ''.join(map(joinable_text, others)), encoding='utf-8')


def plant_switched(root: Path, output: Path, depfile: Path) -> None:
    patterns = ('lockstep/*.cc', 'core/service/**/*.cc', 'core/archive/*.cc', 'storage/sqlite/*.cc')
    sources = [path for pattern in patterns for path in sorted(root.glob(pattern)) if not path.name.endswith('_test.cc')]
    sources += [root / name for name in (*VARIABLES, BANK, ORDERS, 'apps/examples/bank/simulation.h', 'apps/examples/queue/simulation.h',
                                         *(f'apps/examples/ledger/{name}.h' for name in ('ledger', 'model', 'simulation')),
                                         'apps/examples/orders/simulation.h', 'property_tests/process/service/features_simulation.h',
                                         'property_tests/process/service/accounts_simulation.h', 'property_tests/process/service/reminders_simulation.h',
                                         'property_tests/process/evolution/profiles_simulation.h', 'property_tests/process/evolution/totals_simulation.h',
                                         'property_tests/process/evolution/stock_simulation.h')]
    texts = {path: joinable_text(path) for path in sources}
    for file, variable in VARIABLES.items():
        texts[root / file] = planted(variable, root / file, texts[root / file], '\n};', f' {variable}\n}};')
    for name, (file, right, wrong) in SWITCHED.items():
        texts[root / file] = planted(name, root / file, texts[root / file], right, wrong.replace('BUG', f'is_planted("{name}")'))
    joined = ''.join(f'#line 1 "{path.relative_to(root)}"\n{text}' for path, text in texts.items())
    output.write_text(SWITCH + joined + MAIN, encoding='utf-8')
    # A meson.build changes when a source is added.
    inputs = [*texts, *(root / folder / 'meson.build' for folder in ('lockstep', 'core/service', 'core/archive', 'storage/sqlite'))]
    depfile.write_text(f'{output}: ' + ' '.join(str(path).replace(' ', '\\ ') for path in inputs) + '\n', encoding='utf-8')


def main(name: str, *arguments: str) -> None:
    paths = [Path(argument) for argument in arguments]
    if name == '--switched':
        return plant_switched(*paths)
    source, *others, output = paths
    plant_one(name, source, others, output)


if __name__ == '__main__':
    main(*sys.argv[1:])
