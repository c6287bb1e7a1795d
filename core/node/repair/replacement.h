// core/node/repair/replacement.h: a member whose WAL is lost or damaged returns under a new ID. Raft does not run meanwhile.
//
//   looking up the old ID -> the new ID is durable: restart
//   requesting the change from the leader -> quarantining the old files and creating the new WAL: restart
//
// The process draws the new ID itself. So if it loses its disk again, it cannot return under that ID either.
#pragma once

#include <optional>

#include "core/node/repair/repair_context.h"
#include "core/node/repair/survey.h"
#include "storage/wal/wal.h"

namespace node::inline lockstep_internal {

class Replacement final {
 public:
  // Looks up the old ID. Without `failure` the member may just be new, and starts as such meanwhile.
  Replacement(RepairContext& context, wal::Options log, RepairCause cause, DamagedMember self, const PeerAddresses& peers,
              std::optional<base::Error> failure);
  // Continues after the restart.
  Replacement(RepairContext& context, wal::Options log, const RepairRecord& pending, const PeerAddresses& peers);

  // The start of a member without a WAL has failed. `seen` is its ID if a peer has seen it running.
  void on_start_failed(const base::Error& error, base::MemberId seen);
  // Whether the member is known to be damaged, and not just new.
  bool is_damaged() const { return failure_.has_value() || record_.has_value(); }
  void fill(RepairReport& report) const;
  void stop() { survey_.stop(); }

 private:
  void on_survey(const SurveyResult& result);
  void look_up(const SurveyResult& result);
  void draw_id(const SurveyResult& result);
  void request(const SurveyResult& result, const RepairRecord& record);
  void join(const SurveyResult& result, const RepairRecord& record);

  RepairContext& context_;
  const wal::Options log_;
  const RepairCause cause_;
  const base::MemberId old_id_;  // none if unknown
  base::MemberId listed_id_;     // the ID under which the cluster last listed the member
  base::MemberId seen_;
  std::optional<base::Error> failure_;
  std::optional<RepairRecord> record_;
  Survey survey_;
};

}  // namespace node
