// apps/lib/runs/etcd_probes.h: the coverage probes that only etcd's code has. property_tests/lint/marks.py keeps the list complete.
#pragma once

#include <algorithm>
#include <iterator>

#include "core/base/mark.h"

namespace runs::inline lockstep_internal {

inline bool is_etcd_probe(base::Mark mark) {
  using base::Mark;
  constexpr Mark kProbes[] = {
      Mark::compaction_resumed,      Mark::compaction_overtaken,   Mark::range_overtaken,           Mark::range_lost_store,
      Mark::watch_without_room,      Mark::watch_overtaken,        Mark::watch_without_leader,      Mark::lease_ends_put_off,
      Mark::lease_ends_piled_up,     Mark::lease_revokes_wait,     Mark::lease_checkpoints_put_off, Mark::lease_ends_spread,
      Mark::renewals_not_received,   Mark::renewals_put_off,       Mark::renewals_untaken,          Mark::watch_told_in_parts,
      Mark::watch_left_to_history,   Mark::txn_read_by_worker,     Mark::txn_refused_as_many_wait,  Mark::tokens_looked_at_later,
      Mark::observer_held_back,      Mark::login_repeated,         Mark::tokens_lost_at_install,    Mark::unary_range_lost_store,
      Mark::txn_lost_store,          Mark::hash_lost_store,        Mark::watch_scan_lost_store,     Mark::txn_overtaken,
      Mark::renewal_lost_leadership, Mark::lease_expiry_outdated,  Mark::lease_keys_changed,        Mark::lock_watch_cancelled,
      Mark::standby_hash_overtaken,  Mark::standby_fence_outdated, Mark::standby_error_during_load, Mark::import_response_outdated};
  return std::find(std::begin(kProbes), std::end(kProbes), mark) != std::end(kProbes);
}

}  // namespace runs
