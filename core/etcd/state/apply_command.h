// core/etcd/state/apply_command.h: dispatches a command from the log to the function that applies it.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/open_store.h"
#include "core/node/level.h"
#include "core/replica/command.h"

namespace etcd::inline lockstep_internal {

// Applies one entry to `store`; apply_kv.h describes `answer` and `header`. An error stops the member. It is a disk error, or `invalid` for
// an unknown command, or one that raises the level above `understood`. A command that may change any number of keys has only started when
// this returns, and `run` is then open.
base::Status apply_command(OpenStore& store, const replica::Command& command, node::Level understood, const Header& header,
                           std::string* answer, EntryRun& run);

// Returns false if apply_command() would stop every member at this command, so that a leader must keep it out of the log. A transaction
// that is too large to parse in one turn passes, and is refused when it is applied if it is malformed.
bool is_applicable(std::string_view command, node::Level understood, const Limits& limits);

}  // namespace etcd
