// core/service/state/kept_indexes.h: checks a rewrite's keeps_indexes() for all rows, before handlers rely on that claim.
//
// A claim is *due* while the leader's next step would put it into effect: the rewrite's version is the next one with work, or this build
// has other options for a running rewrite. Each due claim has a scan, which is local to this process:
//
//   scanning -> holds      It has visited all rows. Writes go on meanwhile, so it visits each row again that they change.
//            -> refuted    It visits only the offending row, and begins anew once that is corrected.
//
// The leader takes its step only in a turn in which all due claims hold. That covers the entries that it has applied. A row that a write in
// flight adds is left to the migration, which stops there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/service/state/crash_counter.h"
#include "core/service/state/handler_runner.h"
#include "core/service/state/outcome_applier.h"
#include "core/service/state/state.h"
#include "io/budget.h"

namespace service::inline lockstep_internal {

class KeptIndexCheck {
 public:
  struct Scan {
    std::optional<std::string> next_key = "";  // nullopt: it has reached the end of the table
    std::set<std::string> changed_keys;        // of rows that it has visited
    std::string wrong_key;
    std::string fault;  // the message for that row, with its remedy; empty unless the claim is refuted

    bool has_rows_left() const { return fault.empty() && (next_key || !changed_keys.empty()); }
  };

  // All references outlive it.
  KeptIndexCheck(io::Budget& budget, State& state, OutcomeApplier& applier, HandlerRunner& handlers, const CrashCounter& crashes);

  // Visits rows for one slice, and returns whether all due claims hold now. An error is the disk's. Call it between two entries.
  base::Result<bool> advance();
  void on_store_replaced() { scans_.clear(); }
  // An operator's edit leaves a row in its old form. Returns the message if this value would refute a claim that is in effect.
  base::Result<std::string> fault_in_edit(TableId table, const std::string& key, const std::string& value);

  // These describe the end of the last advance(). The key is the position of the rewrite.
  const std::map<std::size_t, Scan>& scans() const { return scans_; }
  bool has_rows_left() const;
  // A claim is refuted, or its scan takes more than one slice and has not reached the end.
  bool delays_upgrade() const;
  // Whether this build has a claim that is due, or may become so.
  bool has_claims() const;

 private:
  using MigrationDefinition = lockstep::detail::MigrationDefinition;

  const lockstep::detail::MigrationOptions* running_options(const MigrationDefinition& rewrite) const;
  bool is_due(const MigrationDefinition& rewrite) const;
  void on_changed(TableId table, std::string_view key);
  base::Status visit_next(const MigrationDefinition& rewrite, Scan& scan);
  base::Result<bool> has_old_form(const MigrationDefinition& rewrite, const std::string& key);
  base::Result<std::string> fault_at(const MigrationDefinition& rewrite, const std::string& key);
  base::Result<std::string> fault_in(const MigrationDefinition& rewrite, const std::string& key, const std::string& value);
  std::string changed_index(const MigrationDefinition& rewrite, const std::string& key, const std::string& value) const;

  io::Budget& budget_;
  State& state_;
  OutcomeApplier& applier_;
  HandlerRunner& handlers_;
  const CrashCounter& crashes_;
  std::map<std::size_t, Scan> scans_;
};

}  // namespace service
