#include "core/service/leader/divergence_search.h"

#include <optional>

#include "core/base/number.h"
#include "core/peer/sealed.h"

namespace service::inline lockstep_internal {

void serve_changes(const Machine& machine, rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> digits = peer::unseal(request, kPeerChangesPath);
  if (!digits) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  const std::uint64_t after = base::leading_number<std::uint64_t>(*digits).value_or(0);
  call.respond(peer::seal(machine.recent_changes(base::LogIndex(after)), kPeerChangesPath));
}

void DivergenceSearch::start(base::MemberId member, base::LogIndex last_equal) {
  member_ = member == context_.machine.member() ? base::MemberId::none : member;
  after_ = last_equal;
  round_.stop();
  round_.follow(node::peers_of(context_.replica.configuration(), context_.machine.member()));
  request_changes();
}

void DivergenceSearch::request_changes() { round_.ask(kPeerChangesPath, to_text(after_), context_.config.request_timeout()); }

void DivergenceSearch::on_round_over(std::vector<node::PeerResponse> responses) {
  const std::string own = context_.machine.recent_changes(after_);
  std::optional<base::LogIndex> next;
  for (const node::PeerResponse& response : responses) {
    if (!response.answer || (member_ != base::MemberId::none && response.member != member_)) continue;
    const ExcerptComparison comparison = compare_excerpts(own, *response.answer);
    if (const std::optional<Divergence>& first = comparison.first) {
      return context_.world.observer.log(
          io::Level::error,
          "members applied a log entry differently: a handler is not deterministic, or changed without a new version, or depends on a flag "
          "instead of a Value",
          {{"log-index", to_text(first->entry)},
           {"method", first->method.empty() ? "(a timer)" : first->method},
           {"table", stores_responses(first->table) ? "(the response)" : first->table},
           {"members", to_text(context_.machine.member()) + "," + to_text(response.member)}});
    }
    if (comparison.compared_to > after_) next = std::min(next.value_or(comparison.compared_to), comparison.compared_to);
  }
  if (next && *next < context_.machine.applied()) {
    after_ = *next;
    return request_changes();
  }
  context_.world.observer.log(io::Level::warn,
                              "cannot find the log entry at which the members began to differ; it is too old, or a member has restarted");
}

}  // namespace service
