// lockstep upgrade: shows what the members run, and makes an upgrade irreversible.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "apps/lockstep/cluster/admin_options.h"
#include "apps/lockstep/cluster/commands.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/report.h"
#include "core/api/upgrade.pb.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/node/level.h"

namespace lockstep {

namespace {

struct MemberUpgrade {
  ListedMember listed;
  std::optional<UpgradeStatus> status = {};  // nullopt if it has not responded

  bool has_responded() const { return status.has_value(); }
};

// Asks each endpoint for its status, or finalizes it. The result has all members, also those that are not among the endpoints.
base::Result<std::vector<MemberUpgrade>> visit_upgrades(AdminClient& client, const FinalizeRequest* finalize) {
  std::vector<MemberUpgrade> all;
  const std::vector<std::string> failures = client.visit_all([&](const MemberList& members) -> rpc::Status {
    for (const ListedMember& listed : members.members) {
      if (std::ranges::none_of(all, [&listed](const MemberUpgrade& known) { return known.listed.id == listed.id; }))
        all.push_back({listed});
    }
    UpgradeStatus own;
    rpc::Status status = finalize != nullptr ? client.call("/lockstep.Upgrades/Finalize", *finalize, own)
                                             : client.call("/lockstep.Upgrades/Status", UpgradeStatusRequest(), own);
    if (status.code == rpc::StatusCode::unimplemented) return AdminClient::refusal("this is neither lockstepd nor a service");
    if (status.code != rpc::StatusCode::ok) return status;

    for (MemberUpgrade& member : all) {
      if (member.listed.id == own.member_id()) member.status = own;
    }
    return {};
  });
  if (std::ranges::none_of(all, &MemberUpgrade::has_responded))
    return base::fail(base::Code::unavailable, "no endpoint can serve the request: " + base::joined(failures, "; "));
  return all;
}

// The status of the member that is furthest ahead. Requires: a member has responded.
const UpgradeStatus* newest_status(const std::vector<MemberUpgrade>& all) {
  const auto rank = [](const UpgradeStatus& one) {
    return std::tuple(one.supported_level(), one.supported_version(), one.level(), one.version());
  };
  const UpgradeStatus* newest = nullptr;
  for (const MemberUpgrade& member : all) {
    if (member.status && (newest == nullptr || rank(*member.status) > rank(*newest))) newest = &*member.status;
  }
  ASSERT(newest != nullptr);
  return newest;
}

// A cluster below the floor (core/node/level.h) serves nothing, so it cannot remove a lost member. A majority may therefore raise it.
bool can_rise_to_floor(const std::vector<MemberUpgrade>& all) {
  const auto is_voter = [](const MemberUpgrade& one) { return !one.listed.is_learner; };
  const auto has_voted = [&](const MemberUpgrade& one) { return is_voter(one) && one.has_responded(); };
  const bool has_majority = 2 * std::ranges::count_if(all, has_voted) > std::ranges::count_if(all, is_voter);
  return has_majority && newest_status(all)->level() < node::to_number(node::floor_level());
}

// Why the members cannot be finalized now, or an empty string.
std::string obstacle_to_finalizing(const std::vector<MemberUpgrade>& all) {
  const UpgradeStatus* const newest = newest_status(all);
  for (const MemberUpgrade& member : all) {
    const std::string name = name_of(member.listed);
    if (!member.status && can_rise_to_floor(all)) continue;
    if (!member.status && member.listed.client_urls.empty()) return name + " has not started, or has no client port";
    if (!member.status) return name + " does not respond, or is not in --endpoints";
    if (member.status->supported_level() != newest->supported_level() || member.status->schema_hash() != newest->schema_hash())
      return name + " runs another build";
  }
  return {};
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

std::string upgrade_summary(const std::vector<MemberUpgrade>& all) {
  const UpgradeStatus* const newest = newest_status(all);
  const std::string obstacle = obstacle_to_finalizing(all);
  const std::vector<std::string> rises = rises_of(*newest);
  if (rises.empty()) {
    return (obstacle.empty() ? "No upgrade is pending." : "No upgrade is known, but " + obstacle + ".") + " Only " +
           rollback_text(*newest) + " can run in this cluster.\n";
  }

  const bool is_held = std::ranges::any_of(all, [](const MemberUpgrade& one) { return one.status && one.status->awaits_operator(); });
  const std::string rollback = newest->is_under_way() ? "It has begun, so members refuse a build that lacks its tables or methods"
                                                      : "Until then you can roll back to " + rollback_text(*newest);
  std::string text = "The upgrade will raise " + base::joined(rises, " and ") + ". " + rollback + ".\n";
  if (newest->level() < node::to_number(node::floor_level())) text += "The members serve no clients until the level has risen.\n";
  if (!obstacle.empty()) text += "It cannot be finalized yet: " + obstacle + ".\n";
  if (newest->awaits_work()) text += "The version waits for unfinished work; see `lockstep crashes list`.\n";
  return text +
         (is_held ? "It waits for `lockstep upgrade finalize`.\n" : "No member that responds waits for `lockstep upgrade finalize`.\n");
}

int print_upgrade(const AdminOptions& options, const std::vector<MemberUpgrade>& all) {
  const UpgradeStatus* const newest = newest_status(all);
  const bool is_service = newest->supported_version() != 0;
  Json json = {{"members", Json::array()}, {"can_finalize", obstacle_to_finalizing(all).empty()}};
  std::vector<TableRow> rows = {{"MEMBER", "FINALIZATION", "SUPPORTED LEVEL"}};
  if (is_service) rows.back().emplace_back("VERSION OF BUILD");
  for (const MemberUpgrade& member : all) {
    const std::string name = name_of(member.listed);
    json["members"].push_back({{"member", name}, {"responds", member.has_responded()}});
    if (!member.status) {
      rows.push_back({name, "-", "no response"});
      if (is_service) rows.back().emplace_back("-");
      continue;
    }
    const UpgradeStatus& own = *member.status;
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
  return with_client(
      *options, [](AdminClient& client) { return visit_upgrades(client, nullptr); }, std::bind_front(print_upgrade, *options));
}

// It repeats the request until the cluster has risen, because a member that restarts forgets it.
base::Result<std::string> finalize_upgrade(AdminClient& client) {
  const base::Result<std::vector<MemberUpgrade>> before = visit_upgrades(client, nullptr);
  if (!before) return base::fail(before.error());
  if (const std::string obstacle = obstacle_to_finalizing(*before); !obstacle.empty())
    return base::fail(base::Code::invalid, "nothing was finalized, because " + obstacle);
  FinalizeRequest request;
  request.set_supported_level(newest_status(*before)->supported_level());
  request.set_schema_hash(newest_status(*before)->schema_hash());

  const auto has_risen = [](const MemberUpgrade& one) {
    return one.status && one.status->level() >= one.status->supported_level() && (!one.status->lacks_schema() || one.status->awaits_work());
  };
  const bool lacks_member = !std::ranges::all_of(*before, &MemberUpgrade::has_responded);
  do {
    const base::Result<std::vector<MemberUpgrade>> all = visit_upgrades(client, &request);
    if (all && lacks_member && newest_status(*all)->level() >= node::to_number(node::floor_level())) {
      return "Finalized: only " + rollback_text(*newest_status(*all)) +
             " can run in this cluster. Start or remove the members that do not respond, and check `lockstep upgrade status`.";
    }
    if (!all || !std::ranges::all_of(*all, has_risen)) continue;
    const UpgradeStatus& status = *newest_status(*all);
    std::string done = "Finalized: only " + rollback_text(status) + " can run in this cluster.";
    if (!status.lacks_schema()) return done;
    return done + " Version " + std::to_string(status.supported_version()) +
           " follows the work that `lockstep crashes list` shows. If a member restarts before that, check `lockstep upgrade status`.";
  } while (client.pause_before_retry());
  const std::string advice = lacks_member ? "add each running member to --endpoints" : "see `lockstep upgrade status`";
  return base::fail(base::Code::outcome_unknown, "the cluster has not risen yet, but may still; " + advice);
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
              "waits for. Pass all members in --endpoints. It needs an administrator, but no quorum.",
          .flags = admin_flags(),
          .example = "upgrade status --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
          .exit_codes = "0 success; 1 no endpoint responded; 2 invalid command line.",
          .run = run_upgrade_status};
}

runs::Command upgrade_finalize_command() {
  return {.name = "upgrade finalize",
          .arguments = "",
          .summary = "make an upgrade irreversible, and turn on its features",
          .description =
              "Lets members with --upgrade-finalization=manual raise the feature level and the service's version. Earlier builds cannot "
              "run in the cluster afterwards. It is refused unless all members are in --endpoints, respond, and run the same build. "
              "A cluster of release 0.5.0 or earlier needs only its running members, if they are a majority.",
          .flags = admin_flags(),
          .example = "upgrade finalize --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
          .exit_codes = kChangeExitCodes,
          .run = run_upgrade_finalize};
}

}  // namespace lockstep
