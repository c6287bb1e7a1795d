#include "core/service/recovery/row_freer.h"

#include <cstdint>

#include "core/node/request/quota.h"
#include "io/slice.h"

namespace service::inline lockstep_internal {

namespace {

// The quota counts garbage and gaps too.
bool is_near_quota(const CallContext& context) {
  constexpr std::int64_t kParts = 8;
  node::Quota* const quota = context.quota;
  return quota != nullptr && quota->bytes() > 0 && !quota->has_room_for(static_cast<std::uint64_t>(quota->bytes() / kParts));
}

}  // namespace

void RowFreer::wake() {
  if (!timer_.is_armed() && !context_.is_stopping) context_.world.clock.arm(timer_, context_.world.clock.now());
}

void RowFreer::on_timer() {
  Machine& machine = context_.machine;
  if (context_.is_stopped || context_.replica.is_installing() || context_.replica.is_fenced()) return;
  if (machine.is_within_entry() || machine.build_check().withholds()) return;

  sqlite::Backend& backend = machine.backend();
  Tables& tables = machine.store().tables();
  // A store that refuses data then measures its disk again, which an operator may have enlarged.
  static_cast<void>(backend.has_room_for(0));
  const bool needs_dense_pages = is_near_quota(context_);
  backend.want_dense_pages(needs_dense_pages);
  const bool frees_garbage = needs_dense_pages || backend.is_tight();

  // A row that goes may cost the store a whole page, which is far more than it costs the loop.
  const auto keeps_up = [&backend] { return backend.newest_batch() <= backend.stored_batch() + 2; };
  const io::Slice slice(context_.loop.budget(), context_.limits.erased_rows_per_step);
  while (keeps_up() && !slice.is_over()) {
    if (!tables.free_dead_row() && !(frees_garbage && tables.free_garbage_row())) return;
  }
  // A store without space may not keep up for hours.
  const base::Duration rest = keeps_up() || backend.room().cleanup > 0 ? io::kTurnShare : context_.config.heartbeat_interval / 4;
  if (frees_garbage || !tables.dead_rows().is_empty()) context_.world.clock.arm(timer_, context_.world.clock.now() + rest);
}

}  // namespace service
