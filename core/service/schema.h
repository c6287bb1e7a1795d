// core/service/schema.h: a service's definition, completed with the framework's own tables.
#pragma once

#include <google/protobuf/descriptor.h>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/service/validation.h"
#include "core/service/work.h"
#include "lockstep/service.h"

namespace service::inline lockstep_internal {

using lockstep::detail::Method;
using lockstep::detail::TableId;

class Schema {
 public:
  // Requires: validate() accepts the service.
  explicit Schema(std::unique_ptr<lockstep::Service> service);

  lockstep::detail::Definition& definition() const { return definition_; }
  // Keeps the definition alive.
  const std::shared_ptr<lockstep::Service>& service() const { return service_; }
  const google::protobuf::ServiceDescriptor& descriptor() const;
  bool has_stale_reads() const { return has_stale_reads_; }
  // The position in definition().methods.
  std::optional<std::size_t> find_method(std::string_view name) const;
  std::optional<std::size_t> find_write(std::string_view name) const {
    const std::optional<std::size_t> method = find_method(name);
    return method && definition_.methods[*method].is_write ? method : std::nullopt;
  }

  // The service's tables come first, then these.
  TableId own_table_count() const { return definition_.tables.size(); }
  TableId deadlines() const { return own_table_count(); }             // for all timers: (deadline, table, key) -> nothing
  TableId sessions() const { return own_table_count() + 1; }          // ID -> Session
  TableId session_timeouts() const { return own_table_count() + 2; }  // timers by ID
  TableId skipped() const { return own_table_count() + 3; }           // see state/crash_tables.h
  TableId crashes() const { return own_table_count() + 4; }           // likewise
  TableId parked() const { return own_table_count() + 5; }            // see state/deadlines.h
  TableId failed() const { return own_table_count() + 6; }            // see state/earlier/failed_list.h
  TableId lost() const { return own_table_count() + 7; }              // likewise
  TableId failed_timers() const { return own_table_count() + 8; }     // likewise
  TableId keys() const { return own_table_count() + 9; }              // see state/idempotency_keys.h
  TableId key_timer() const { return own_table_count() + 10; }        // likewise
  TableId stored_schema() const { return own_table_count() + 11; }    // its one key is the text (evolution/stored_schema.h)
  std::vector<std::string> table_names() const;

  // The work of a handler that this build lacks counts as a timer, unless it is a hook.
  WorkKind kind_of_work(std::string_view handler) const;
  // Whether this build can run such work.
  bool has_handler(WorkKind kind, std::string_view name) const;
  bool has_work_handler(std::string_view name) const {
    return has_handler(WorkKind::timer, name) || has_handler(WorkKind::hook, name) || has_handler(WorkKind::result, name);
  }
  // Returns an empty string unless the handler belongs to timers or tasks.
  std::string timer_key_text(std::string_view handler, std::string_view key) const;

  // The errors for a command in the log that this build cannot apply.
  base::Status foreign_command() const;
  base::Status missing_handler(std::string_view name) const;
  // The error for data of another service, or of a later version. `where` is such as "this data directory".
  base::Status check_data(std::string_view where, std::string_view name, std::uint64_t version) const;

 private:
  const std::shared_ptr<lockstep::Service> service_;
  lockstep::detail::Definition& definition_;
  const bool has_stale_reads_;
};

inline bool stores_responses(std::string_view table) { return table == "$sessions" || table == "$keys"; }

// An operator's edit runs the functions of indexes, so it counts as a handler of this name.
inline constexpr std::string_view kEditHandler = "(edit)";

// The name of the method, table, hook or gauge that has this base::hash64().
std::string handler_name(const lockstep::detail::Definition& definition, std::uint64_t hash);

}  // namespace service
