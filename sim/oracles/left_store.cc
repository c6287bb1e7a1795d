#include "sim/oracles/left_store.h"

namespace sim::inline lockstep_internal {

LeftStore::LeftStore(const io::World& world, sqlite::RowVisitor& rows, OnStoreRead on_read)
    : on_read_(on_read), rows_(rows), backend_(world, sqlite::BackendOptions()), log_(world, io::call_to<&LeftStore::on_log_read>(this)) {}

void LeftStore::on_log_read(base::Result<wal::State> state) {
  if (!state) return complete(base::fail(state.error()));
  backend_.open(state->store_mark, state->start.last_dropped.index.next(), rows_, *this, *this);
}

}  // namespace sim
