// lockstep upgrade: shows what the members run, and makes an upgrade irreversible.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "apps/lockstep/cluster/admin_options.h"
#include "apps/lockstep/cluster/commands.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/report.h"
#include "core/api/upgrade.pb.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/node/cluster/finalization.h"
#include "core/node/level.h"

namespace lockstep {

namespace {

using node::MemberUpgrades;
using node::newest_status;
using node::obstacle_to_finalizing;

MemberUpgrade& member_with_id(MemberUpgrades& members, std::uint64_t id, const std::string& name, bool is_learner) {
  const auto known = std::ranges::find(members, id, &MemberUpgrade::id);
  if (known != members.end()) return *known;
  MemberUpgrade& added = *members.Add();
  added.set_id(id);
  added.set_name(name);
  added.set_is_learner(is_learner);
  return added;
}

struct ClusterUpgrade {
  MemberUpgrades members;             // also those that have not responded
  std::vector<std::string> failures;  // of endpoints, each with its advice
};

// One endpoint reports all members that it reaches. The others are asked too while a status is missing, because a member of 0.6.0 reports
// only itself, and only to a client.
base::Result<ClusterUpgrade> list_upgrades(AdminClient& client) {
  ClusterUpgrade cluster;
  UpgradeStatusRequest request;
  request.set_lists_members(true);
  cluster.failures = client.visit_all([&](const MemberList& list) -> rpc::Status {
    if (!cluster.members.empty() && node::have_all_responded(cluster.members)) return {};
    UpgradeStatus own;
    rpc::Status status = client.call("/lockstep.Upgrades/Status", request, own);
    if (status.code == rpc::StatusCode::unimplemented) return AdminClient::refusal("this is neither lockstepd nor a service");
    if (status.code != rpc::StatusCode::ok) return status;

    for (const ListedMember& listed : list.members) {
      MemberUpgrade& member = member_with_id(cluster.members, listed.id, name_of(listed), listed.is_learner);
      if (listed.id == own.member_id()) *member.mutable_status() = own;
    }
    for (const MemberUpgrade& other : own.members()) {
      MemberUpgrade& member = member_with_id(cluster.members, other.id(), printable(other.name()), other.is_learner());
      if (other.has_status()) *member.mutable_status() = other.status();
    }
    return {};
  });
  if (std::ranges::none_of(cluster.members, &MemberUpgrade::has_status))
    return base::fail(base::Code::unavailable, "no endpoint can serve the request: " + base::joined(cluster.failures, "; "));
  return cluster;
}

// Returns the failures.
std::vector<std::string> send_finalization(AdminClient& client, const FinalizeRequest& request) {
  return client.visit_all([&](const MemberList& /*list*/) {
    UpgradeStatus own;
    return client.call("/lockstep.Upgrades/Finalize", request, own);
  });
}

std::string in_parentheses(const std::vector<std::string>& failures) {
  return failures.empty() ? "" : " (" + base::joined(failures, "; ") + ")";
}

// What the cluster lacks of this member's build, such as `the feature level from 19 to 21`.
std::vector<std::string> rises_of(const UpgradeStatus& status) {
  std::vector<std::string> rises;
  const auto add = [&rises](const std::string& what, std::uint32_t from, std::uint32_t to) {
    if (from < to) rises.push_back(base::format("{} from {} to {}", what, from, to));
  };
  add("the feature level", status.level(), status.supported_level());
  add("the service's version", status.version(), status.supported_version());
  if (rises.empty() && status.lacks_schema()) rises.emplace_back("the stored schema to that of this build");
  return rises;
}

std::string rollback_text(const UpgradeStatus& status) {
  const std::string version = status.supported_version() != 0 ? " and version " + std::to_string(status.version()) : "";
  return "a build that supports feature level " + std::to_string(status.level()) + version;
}

std::string upgrade_summary(const MemberUpgrades& all) {
  const UpgradeStatus* const newest = &newest_status(all);
  const std::string obstacle = obstacle_to_finalizing(all);
  const std::vector<std::string> rises = rises_of(*newest);
  if (rises.empty()) {
    return (obstacle.empty() ? "No upgrade is pending." : "No upgrade is known, but " + obstacle + ".") + " Only " +
           rollback_text(*newest) + " can run in this cluster.\n";
  }

  const bool is_held = std::ranges::any_of(all, [](const MemberUpgrade& one) { return one.status().awaits_operator(); });
  const std::string rollback = newest->is_under_way() ? "It has begun, so members refuse a build that lacks its tables or methods"
                                                      : "Until then you can roll back to " + rollback_text(*newest);
  std::string text = "The upgrade will raise " + base::joined(rises, " and ") + ". " + rollback + ".\n";
  if (newest->level() < node::to_number(node::floor_level())) text += "The members serve no clients until the level has risen.\n";
  if (!obstacle.empty()) text += "It cannot be finalized yet: " + obstacle + ".\n";
  if (newest->awaits_work()) text += "The version waits for unfinished work; see `lockstep crashes list`.\n";
  return text +
         (is_held ? "It waits for `lockstep upgrade finalize`.\n" : "No member that responds waits for `lockstep upgrade finalize`.\n");
}

int print_upgrade(const AdminOptions& options, const ClusterUpgrade& cluster) {
  const MemberUpgrades& all = cluster.members;
  const UpgradeStatus* const newest = &newest_status(all);
  const bool is_service = newest->supported_version() != 0;
  Json json = {{"members", Json::array()}, {"can_finalize", obstacle_to_finalizing(all).empty()}};
  std::vector<TableRow> rows = {{"MEMBER", "FINALIZATION", "SUPPORTED LEVEL"}};
  if (is_service) rows.back().emplace_back("VERSION OF BUILD");
  for (const MemberUpgrade& member : all) {
    const std::string& name = member.name();
    json["members"].push_back({{"member", name}, {"responds", member.has_status()}});
    if (!member.has_status()) {
      rows.push_back({name, "-", "no response"});
      if (is_service) rows.back().emplace_back("-");
      continue;
    }
    const UpgradeStatus& own = member.status();
    const std::string mode = own.is_manual() ? "manual" : "automatic";
    rows.push_back({name, mode, std::to_string(own.supported_level())});
    if (is_service) rows.back().push_back(std::to_string(own.supported_version()));
    json["members"].back().update({{"finalization", mode}, {"supported_level", own.supported_level()}, {"waits", own.awaits_operator()}});
    if (is_service) json["members"].back()["supported_version"] = own.supported_version();
  }
  json.update({{"level", newest->level()}, {"is_pending", !rises_of(*newest).empty()}});
  if (is_service) json["version"] = newest->version();
  return print_result(options, aligned_table(rows) + "\n" + upgrade_summary(all), json);
}

base::Result<int> run_upgrade_status(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(*options, list_upgrades, std::bind_front(print_upgrade, *options));
}

std::string finalized_text(const MemberUpgrades& members) {
  const UpgradeStatus& status = newest_status(members);
  std::string done = "Finalized: only " + rollback_text(status) + " can run in this cluster.";
  if (!node::have_all_responded(members))
    return done + " Start or remove the members that do not respond, and check `lockstep upgrade status`.";
  if (!status.lacks_schema()) return done;
  return done + " Version " + std::to_string(status.supported_version()) +
         " follows the work that `lockstep crashes list` shows. If a member restarts before that, check `lockstep upgrade status`.";
}

// It repeats the request until the cluster has risen, because a member that restarts forgets it.
base::Result<std::string> finalize_upgrade(AdminClient& client) {
  const base::Result<ClusterUpgrade> before = list_upgrades(client);
  if (!before) return base::fail(before.error());
  if (const std::string obstacle = obstacle_to_finalizing(before->members); !obstacle.empty())
    return base::fail(base::Code::invalid, "nothing was finalized, because " + obstacle + in_parentheses(before->failures));

  const FinalizeRequest request = node::finalize_request(newest_status(before->members));
  std::vector<std::string> failures;
  do {
    failures = send_finalization(client, request);
    const base::Result<ClusterUpgrade> after = list_upgrades(client);
    if (after && node::has_finalization_ended(before->members, after->members)) return finalized_text(after->members);
  } while (client.pause_before_retry());
  return base::fail(
      base::Code::outcome_unknown,
      "the cluster has not risen yet, but may still; see `lockstep upgrade status` and `lockstep doctor`" + in_parentheses(failures));
}

base::Result<int> run_upgrade_finalize(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(*options, finalize_upgrade,
                     [&options](const std::string& sentence) { return print_result(*options, sentence + "\n", {{"result", sentence}}); });
}

}  // namespace

runs::Command upgrade_status_command() {
  return {.name = "upgrade status",
          .arguments = "",
          .summary = "show what each member runs, and whether you can still roll back",
          .description =
              "Shows the feature level and the service's version that each member supports, what an upgrade would raise, and what it "
              "waits for. It needs an administrator of one member, but no quorum.",
          .flags = admin_flags(),
          .example = "upgrade status --endpoints /var/lib/member",
          .exit_codes = "0 success; 1 no endpoint responded; 2 invalid command line.",
          .run = run_upgrade_status};
}

runs::Command upgrade_finalize_command() {
  return {.name = "upgrade finalize",
          .arguments = "",
          .summary = "make an upgrade irreversible, and turn on its features",
          .description =
              "Lets the cluster raise the feature level and the service's version. Earlier builds cannot run in it afterwards. It needs "
              "an administrator of one member, and is refused unless all members respond to that one and run the same build. "
              "A cluster of release 0.5.0 or earlier needs only its running members, if they are a majority.",
          .flags = admin_flags(),
          .example = "upgrade finalize --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = run_upgrade_finalize};
}

}  // namespace lockstep
