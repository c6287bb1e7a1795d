#include "sim/node/metrics/metrics_clients.h"

#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {

// A member without a store serves only these probes (docs/operating/repair.md).
bool is_from_repairing_member(const EndpointResponse& answer) {
  const auto has = [&answer](std::string_view text) { return answer.body.find(text) != std::string::npos; };
  if (answer.path == kMetricsPath) return has("\netcd_server_has_leader 0") && has("\nlockstep_repair") && !has("\netcd_server_id");
  if (answer.path.starts_with("/livez")) return answer.status == 200 && answer.body == "ok\n";
  return answer.status == 503 && (has("the member is repairing itself") || has("SELF-REPAIR"));
}

}  // namespace

std::unique_ptr<io::sim::Program> MetricsClients::start(io::sim::Node& node, ClientSetting setting) {
  const std::uint32_t client = setting.client;
  EndpointChecker& judge = *this;
  return std::make_unique<ClientProgram<EndpointReader>>(node, setting, lines_.of(client), judge);
}

void MetricsClients::on_page(const EndpointResponse& answer, const Subject& subject) {
  if (has_repairs_ && is_from_repairing_member(answer)) return;
  if (answer.path == kMetricsPath) {
    if ((answer.status == 503 || answer.status == 429) && findings_.exempt(Exemption::metrics_error)) return;
    oracle_.on_page(answer.machine, answer.life, answer.body, subject);
    if (const std::string_view missing = own_.missing_family(answer.body); !missing.empty()) {
      findings_.safety(MetricsOracle::kName, "the metrics of " + member_name(answer.machine) + " lack " + std::string(missing), subject);
    }
  } else if (answer.life == life(answer.machine)) {  // otherwise another member may run there by now
    others_.on_page(answer, subject);
  }
}

void MetricsClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (lines_.has_any()) {
    counts["metrics_pages"] = oracle_.count();
    counts["other_pages"] = others_.count();
  }
}

}  // namespace sim
