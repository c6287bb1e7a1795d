#include "core/etcd/standby/shared_history.h"

#include <optional>

#include "core/base/assert.h"
#include "core/etcd/standby/own_rows.h"

namespace etcd::inline lockstep_internal {

bool check_shared_row(Session& session, const mvcc::Record& row, const OnOtherHistory& on_other_history) {
  const mvcc::Store& store = session.context.machine.store();
  const std::optional<mvcc::KeyVersion> version = store.find(row.key, store.current());
  const bool is_deletion = row.version == 0;
  if (!version && is_deletion) return true;
  if (version) {
    const std::optional<mvcc::Record> own = read_own_record(session, *version);
    if (!own) return false;
    if (mvcc::encode(*own) == mvcc::encode(row)) return true;
  }
  on_other_history("its keys at revision " + std::to_string(session.state().revision()) + " are not those that the standby has copied");
  ASSERT(session.is_over());
  return false;
}

}  // namespace etcd
