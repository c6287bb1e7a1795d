// lockstep found: starts a service's new cluster, once (core/peer/bootstrap_check.h).
#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>

#include "apps/lib/client/founding.h"
#include "apps/lockstep/cluster/admin_options.h"
#include "apps/lockstep/cluster/commands.h"

namespace lockstep {

namespace {

// Returns the number of members, once all have started.
base::Result<std::size_t> await_founders(AdminClient& client) {
  std::size_t count = 0;
  do {
    client.visit_all([&count](const MemberList& list) {
      const auto has_started = [](const ListedMember& member) { return !member.name.empty(); };
      if (std::ranges::all_of(list.members, has_started)) count = list.members.size();
      return rpc::Status();
    });
    if (count > 0) return count;
  } while (client.pause_before_retry());
  return base::fail(base::Code::outcome_unknown, "the cluster is founded, but not all its members serve yet; their logs say why");
}

base::Result<std::string> found_cluster(const io::Address& socket, AdminClient& client) {
  base::Status founded = client::request_founding(socket);
  while (!founded && founded.error().code == base::Code::unavailable && client.pause_before_retry())
    founded = client::request_founding(socket);
  if (!founded) {
    const std::string advice = founded.error().code == base::Code::unavailable
                                   ? "start all members, with the same --initial-cluster and --initial-cluster-token"
                                   : "only a new cluster needs this command, so after a loss repair the cluster or restore a backup";
    return base::fail(founded.error().code, "nothing was founded: " + founded.error().detail + "; " + advice);
  }

  const base::Result<std::size_t> count = await_founders(client);
  if (!count) return base::fail(count.error());
  return "Founded a cluster of " + (*count == 1 ? "one member." : std::to_string(*count) + " members.");
}

base::Result<int> run_found(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  const io::Address& socket = options->client.endpoints.front();
  if (!io::is_unix_socket(socket))
    return runs::usage_error("pass a member's data directory in --endpoints, because its client port serves only once it has a cluster");
  return with_client(*options, std::bind_front(found_cluster, socket),
                     [&options](const std::string& sentence) { return print_result(*options, sentence + "\n", {{"result", sentence}}); });
}

}  // namespace

runs::Command found_command() {
  return {.name = "found",
          .arguments = "",
          .summary = "start a service's new cluster",
          .description =
              "The members of a service's new cluster wait until you run this command once, with the data directory of one of them. It "
              "is refused unless all members in --initial-cluster respond and are empty, and ends when all serve. A restored cluster "
              "and lockstepd do not need it.",
          .flags = admin_flags(),
          .example = "found --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = run_found};
}

}  // namespace lockstep
