#include "apps/lockstep/flight/etcd_hooks.h"

#include <optional>
#include <string>
#include <string_view>

#include "apps/lib/flight/incident/stage_command.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/staged_requests.h"
#include "apps/lockstepd/options.h"
#include "apps/lockstepd/program.h"
#include "core/etcd/command.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/text/answer_text.h"
#include "sim/etcd/text/command_text.h"

namespace lockstep {

namespace {

std::string etcd_command_words(std::string_view bytes) {
  const std::optional<etcd::CommandView> command = etcd::decode_command(bytes);
  if (!command) return {};
  // The keys attached to the lease are not known here.
  if (command->kind == etcd::CommandKind::lease_revoke)
    return sim::etcd::request_words("/etcdserverpb.Lease/LeaseRevoke", command->message);
  return sim::etcd::command_words(*command, {});
}

base::Result<node::Config> node_config_of(const flight::Head& head) {
  const base::Result<etcd::ServerConfig> config = lockstepd::config_of(head);
  if (!config) return base::fail(config.error());
  return static_cast<const node::Config&>(*config);
}

}  // namespace

flight::Wording etcd_wording() { return {sim::etcd::request_words, sim::etcd::answer_words, etcd_command_words}; }

runs::Command stage_command(const runs::Program& program) {
  return flight::stage_command(program, {lockstepd::program(), etcd_wording(), node_config_of, stage_requests, sim::etcd::draw_sizes});
}

}  // namespace lockstep
