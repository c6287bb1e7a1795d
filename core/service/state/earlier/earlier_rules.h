// core/service/state/earlier/earlier_rules.h: how the releases before 0.6.0 have applied an entry.
//
// An entry is applied by the rules of the feature level that the cluster has at that entry, also years later in the replay of an archive.
// Members have stored different prefixes of the log, so today's rules would make them diverge. No cluster serves by these rules
// (core/node/level.h).
//
// State::earlier() is null under today's rules. Wherever it is not, in all three eras:
//   - Failed work is not parked (earlier_work.h), an exception does not count as a crash, and parked work outlasts the drop of its table.
//   - A fill omits the rows for which the index's function throws, and does not count the bytes of keys.
//   - A stored response has the text of an exception.
//   - The header has neither the feature level, nor the time until which idempotency keys are erased, nor the tasks of hooks.
//   - An edit ignores the rows that it only expects.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/result.h"
#include "core/node/level.h"
#include "lockstep/field_order.h"

namespace service::inline lockstep_internal {

class EarlierRules {
 public:
  // Returns null for a level with today's rules. The result lives forever.
  static const EarlierRules* at(node::Level level);

  // These came with 0.4.0.
  bool skips_crashes() const { return era_ >= Era::release_0_4; }
  bool keeps_several_rows() const { return era_ >= Era::release_0_4; }  // of one key, in the store
  lockstep::detail::FieldOrder field_order() const;

  // These came with 0.5.0.
  bool has_precise_limits() const { return era_ >= Era::release_0_5; }  // crashes count by request and time, and growth counts in bytes
  bool keeps_work() const { return era_ >= Era::release_0_5; }          // failed work is listed, and a timer that waits keeps its deadline
  bool follows_schema() const { return era_ >= Era::release_0_5; }

 private:
  enum class Era : std::uint8_t { release_0_3, release_0_4, release_0_5 };
  constexpr explicit EarlierRules(Era era) : era_(era) {}

  Era era_;
};

// Fails for a level between two eras, whose mixture of rules only unreleased builds have had.
base::Status check_has_rules(node::Level level);

// The lowest level of a cluster that has written a backup without a level. `table` is any that has a row there.
node::Level lowest_level_with(std::string_view table);

}  // namespace service
