// core/etcd/state/apply_command.h: which function applies a command of the log, by its kind.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/level.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/open_store.h"
#include "core/replica/command.h"

namespace etcd {

// One entry, applied to `store`; apply_kv.h says what becomes of `answer`. `header` is that of the answer, but for its revision. An error
// ends the member: the disk's, or `invalid` for a command that this version does not know. Those above the level `understood` are unknown.
// One that may change any number of keys has only begun when this returns: `run` is open.
base::Status apply_command(OpenStore& store, const replica::Command& command, Level understood, const Header& header, std::string* answer,
                           EntryRun& run);

// False: apply_command() would stop every member at this command, so a leader must keep it out of the log. A transaction that is too large
// to parse in one turn passes, and is refused when it is applied if it is malformed.
bool is_applicable(std::string_view command, Level understood, const Limits& limits);

}  // namespace etcd
