// lockstep promote: makes a standby cluster take writes in place of its source.
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <optional>
#include <string>

#include "apps/lib/hosting/settings/values.h"
#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/commands.h"
#include "core/base/format.h"
#include "core/etcd/standby/promotion.h"
#include "core/etcd/state/apply_standby.h"

namespace lockstep {
namespace {

using Goal = etcd::PromotionOptions::Goal;

class PromoteRun final : private etcd::PromotionListener {
 public:
  PromoteRun(BenchWorld& world, const etcd::PromotionOptions& options, std::string command)
      : world_(world), command_(std::move(command)), promotion_(world.world(), options, *this) {}

  base::Result<standby::State> perform() {
    for (bool was_interrupted = false; !result_;) {
      world_.real().run_turn(std::chrono::milliseconds(5));
      if (world_.is_interrupted()) {
        if (std::exchange(was_interrupted, true))
          on_end(base::fail(base::Code::outcome_unknown, "interrupted again; the source may be fenced"));
        world_.forget_interrupt();
        promotion_.abort("interrupted");
      }
      if (int status = 0; child_ != 0 && ::waitpid(child_, &status, WNOHANG) == child_) {
        child_ = 0;
        status == 0 ? promotion_.on_switched() : promotion_.abort("the command of --exec failed");
      }
    }
    if (child_ != 0) base::println(stderr, "lockstep: warning: the command of --exec is still running, as process {}", child_);
    return *result_;
  }

 private:
  void on_progress(const std::string& sentence) override {
    base::println("{}", sentence);
    std::fflush(stdout);
  }
  void on_end(const base::Result<standby::State>& result) override { result_ = result; }

  void switch_clients() override {
    if (command_.empty()) return promotion_.on_switched();
    on_progress("Running the command of --exec.");
    std::string shell = "/bin/sh";
    std::string option = "-c";
    const std::array<char*, 4> arguments = {shell.data(), option.data(), command_.data(), nullptr};
    if (::posix_spawn(&child_, shell.c_str(), nullptr, nullptr, arguments.data(), environ) != 0)
      promotion_.abort("/bin/sh cannot be started");
  }

  BenchWorld& world_;
  std::string command_;
  etcd::Promotion promotion_;
  pid_t child_ = 0;
  std::optional<base::Result<standby::State>> result_;
};

base::Result<etcd::PromotionOptions> promotion_options(const runs::Flags& flags, const ClientOptions& client) {
  if (client.endpoints.empty()) return runs::usage_error("name the standby's members: lockstep promote HOST:PORT...");
  if (flags.has("abort") && (flags.has("force") || flags.has("exec") || flags.has("no-wait"))) {
    return runs::usage_error("--abort cannot be combined with --force, --exec or --no-wait");
  }
  if (flags.has("bump-revision") && !flags.has("force")) return runs::usage_error("--bump-revision needs --force");
  const std::optional<base::Duration> timeout = hosting::parse_duration(flags.text("timeout"));
  if (!timeout || *timeout <= base::Duration() || *timeout > std::chrono::hours(24))
    return runs::usage_error("--timeout takes a time such as 30s, up to 24h");
  const std::uint64_t bump = hosting::parse_count(flags.text("bump-revision")).value_or(0);
  if (bump == 0 || bump > etcd::kBumpMax)
    return runs::usage_error("--bump-revision takes a number from 1 to " + std::to_string(etcd::kBumpMax));
  const Goal goal = flags.has("abort") ? Goal::abort : flags.has("force") ? Goal::force : Goal::promote;
  return etcd::PromotionOptions{
      goal, client.endpoints, client.user.name, client.user.password, *timeout, flags.has("no-wait"), static_cast<std::int64_t>(bump)};
}

std::string promotion_text(const standby::State& state) {
  const std::string revision = std::to_string(state.revision());
  if (state.phase() != standby::PROMOTED) return "No promotion is in progress, and the source is not fenced.";
  if (state.bumped_revision() == 0 && state.skips_wait()) {
    return "Promoted at revision " + revision +
           ". The cluster takes writes.\nStop the source soon, and disarm none of its alarms: on etcd 3.5, disarming NOSPACE lifts the fence too.";
  }
  if (state.bumped_revision() == 0)
    return "Promoted at revision " + revision + ". The cluster takes writes. Do not start the source again.";
  return "Promoted by force. The cluster has the source's data up to revision " + revision +
         "; later writes are lost.\nIt continues at revision " + std::to_string(state.bumped_revision()) +
         ", and watchers must start anew. Do not start the source again.";
}

base::Result<int> run_promote(const runs::Flags& flags) {
  const base::Result<ClientOptions> client = client_options(flags, named_endpoints(flags));
  if (!client) return base::fail(client.error());
  const base::Result<etcd::PromotionOptions> options = promotion_options(flags, *client);
  if (!options) return base::fail(options.error());
  for (const std::string& warning : client->warnings) base::println(stderr, "lockstep: warning: {}", warning);
  BenchWorld world;
  if (const base::Status secured = world.secure(client->tls); !secured) return runs::usage_error(secured.error().detail);
  const base::Result<standby::State> state = PromoteRun(world, *options, flags.text("exec")).perform();
  if (state) {
    base::println("{}", promotion_text(*state));
    return 0;
  }
  base::println(stderr, "lockstep: {}", state.error().detail);
  return state.error().code == base::Code::outcome_unknown ? 3 : 1;
}

}  // namespace

runs::Command promote_command() {
  return {
      .name = "promote",
      .arguments = "ENDPOINT...",
      .summary = "make a standby cluster take writes",
      .description =
          "Fences the source of the standby whose members are named, compares both clusters, waits until the source's members no longer "
          "respond, and then lets the standby take writes. If a step fails, the promotion is aborted and the fence is lifted. After a "
          "crash, run the command again." +
          std::string(kVariablesHelp),
      .flags = with_client_flags({
          {"endpoints", "HOST:PORT,...", "members of the standby, in addition to the ENDPOINT arguments"},
          {"exec", "COMMAND",
           "shell command that stops the source's members or switches a proxy; it runs once the source is fenced, and must be safe to repeat"},
          {"no-wait", "", "do not wait until the source's members no longer respond; use it only if no client can reach them"},
          {"timeout", "TIME", "time for each step, after which the promotion is aborted", "1m"},
          {"abort", "", "abort an unfinished promotion, and lift the fence"},
          {"force", "", "promote without a fence or a comparison, because the source is gone; its last writes may be lost"},
          {"bump-revision", "N", "with --force, raise the revision by this much; it must exceed the number of lost revisions",
           "1000000000"},
          {"auth-jwt-token", "TOKEN", "ignored; log in with --user"},
      }),
      .example = "promote 10.0.1.1:2379 10.0.1.2:2379 10.0.1.3:2379 --exec ./stop-etcd.sh",
      .exit_codes =
          "0 the standby is promoted, or --abort has succeeded; 1 the promotion was refused or aborted; 2 invalid command line; 3 the source "
          "may still be fenced, so run the command again.",
      .run = run_promote};
}

}  // namespace lockstep
