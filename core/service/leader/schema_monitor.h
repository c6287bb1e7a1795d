// core/service/leader/schema_monitor.h: the leader stores the schema and raises the version, once all members declare the same schema.
//
// A member reports its schema only after its build has passed all checks. So a build that is refused has not ended the chance to roll back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/cluster/agreement.h"
#include "core/service/evolution/edits.pb.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

// lockstep.SchemaReport, which may be empty -> lockstep.SchemaReport
inline constexpr std::string_view kPeerSchemaPath = "/lockstep.service.Peers/Schema";

lockstep::SchemaReport schema_report(const CallContext& context);

class SchemaMonitor final : public node::Agreement {
 public:
  explicit SchemaMonitor(CallContext& context) : Agreement(context, kPeerSchemaPath, context.config.election_timeout), context_(context) {}

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override;

  const CallContext& context_;
  std::uint64_t version_before_ = 0;  // the version at the time of the last proposal
};

}  // namespace service
