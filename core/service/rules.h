// core/service/rules.h: which of a service's rules apply at a feature level (core/node/level_list.h).
//
// An entry is applied by the rules of the level that the cluster has at that entry, also years later in the replay of an archive. No other
// file of core/service compares feature levels. Each field is true today; the code for a false one lives in state/earlier/ if it is more
// than a line.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/node/level.h"

namespace service::inline lockstep_internal {

struct Rules {
  static Rules at(node::Level level);

  bool has_canonical_bytes;  // stored messages have sorted fields, and calls in sessions have fingerprints
  bool has_outboxes;
  bool skips_crashes;
  bool keeps_several_rows;  // of one key, in the store
  bool has_precise_limits;  // crashes count by request and time, and growth counts in bytes
  bool keeps_work;          // work that fails is not dropped, and a timer that waits keeps its deadline
  bool stores_schema;
  bool has_idempotency_keys;
  bool parks_failed_work;    // it stays in its table, and exceptions count like crashes
  bool fills_whole_indexes;  // a fill fails at a row for which the index's function throws, and counts the bytes of keys
  bool hides_exceptions;     // a stored response lacks the exception's text
  bool expires_commands;     // a call whose key may have been erased on its way has no effect
  bool stores_level;         // in the header, which a backup has
  bool awaits_tasks;         // a version waits for the tasks that hooks have started
  bool has_schema_history;   // the stored schema has hooks, enums and removed fields
  bool compares_any_fields;  // a call may have a hash of its request's fields, including those in each Any
  bool checks_kept_rows;     // an edit fails if a row that it only expects has changed
};

// The lowest level of a cluster that has written a backup without a level. `table` is any that has a row there.
node::Level lowest_level_with(std::string_view table);

// The level that a cluster needs before a command that begins with this byte may be proposed.
node::Level level_of_command(std::uint8_t kind);

}  // namespace service
