// core/etcd/standby/shared_history.h: checks that a watch or a snapshot continues the history that the standby has.
//
// Equal IDs do not prove that: a cluster that was restored, or created again from the same flags, has them too. So each watch and each
// snapshot overlaps with what the standby has published, and the last row of that overlap must be the standby's own.
#pragma once

#include <functional>
#include <string>

#include "core/etcd/standby/session.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

// It must end the session.
using OnOtherHistory = std::function<void(const std::string& evidence)>;

// `row` is the source's last change of its key up to the standby's published revision. Returns false if the session has ended.
bool check_shared_row(Session& session, const mvcc::Record& row, const OnOtherHistory& on_other_history);

}  // namespace etcd
