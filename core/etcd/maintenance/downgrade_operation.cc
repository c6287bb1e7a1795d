#include "core/etcd/maintenance/downgrade_operation.h"

#include <algorithm>
#include <cctype>
#include <string>

#include "core/api/membership.pb.h"
#include "core/etcd/answer.h"
#include "core/etcd/command.h"
#include "core/etcd/state/downgrade_job.h"

namespace etcd::inline lockstep_internal {

std::optional<node::Version> parse_downgrade_target(std::string_view text) {
  const std::string_view numbers = text.substr(0, std::min(text.find_first_of("-+"), text.size()));
  const auto may_name_a_build = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' || c == '+'; };
  if (!std::all_of(text.begin() + static_cast<std::ptrdiff_t>(numbers.size()), text.end(), may_name_a_build)) return std::nullopt;
  std::optional<node::Version> version = node::parse_version(numbers);
  if (!version && numbers.size() == text.size()) version = node::parse_version(std::string(numbers) + ".0");
  if (version) version->patch = 0;
  return version;
}

void DowngradeOperation::start(rpc::UnaryCall& call, const etcdserverpb::DowngradeRequest& request) {
  action_ = request.action();
  if (action_ == etcdserverpb::DowngradeRequest::VALIDATE || action_ == etcdserverpb::DowngradeRequest::ENABLE) {
    const std::optional<node::Version> target = parse_downgrade_target(request.version());
    if (!target) return refuse(call, ErrorId::wrong_downgrade_version_format);
    target_ = *target;
  } else if (action_ != etcdserverpb::DowngradeRequest::CANCEL) {
    return refuse(call, ErrorId::unknown_method);
  }
  if (context_.machine.members().cluster_version().empty()) return refuse(call, ErrorId::cluster_version_unavailable);
  wait(call);
}

// The command is validated again when it is applied, because another request may commit first.
void DowngradeOperation::answer(rpc::UnaryCall& call) {
  const DowngradeJob& job = context_.machine.downgrade();
  membershippb::DowngradeInfoSetRequest change;
  if (action_ == etcdserverpb::DowngradeRequest::CANCEL) {
    if (!job.target()) {
      context_.world.observer.log(io::Level::warn, "failed to cancel downgrade",
                                  {{"error", wire_error(ErrorId::no_inflight_downgrade).text}});
      return respond(call);
    }
  } else {
    const std::optional<node::Version> cluster = node::parse_version(context_.machine.members().cluster_version());
    if (const std::optional<ErrorId> refused = refused_downgrade(cluster, job, target_)) return refuse(call, *refused);
    if (action_ == etcdserverpb::DowngradeRequest::VALIDATE) return respond(call);
    change.set_enabled(true);
    change.set_ver(node::to_cluster_version(target_));
  }
  pool_.give_back(*this);
  writes_.take(context_, writes_).start(call, encode_command(CommandKind::downgrade, change));
}

void DowngradeOperation::refuse(rpc::UnaryCall& call, ErrorId why) {
  pool_.give_back(*this);
  call.fail(to_status(why));
}

void DowngradeOperation::respond(rpc::UnaryCall& call) {
  pool_.give_back(*this);
  std::string answer;
  append_header(answer, context_.machine.header());
  etcdserverpb::DowngradeResponse response;
  response.set_version(node::to_major_minor(context_.machine.members().cluster_version()));
  static_cast<void>(response.AppendToString(&answer));
  call.respond(answer);
}

}  // namespace etcd
