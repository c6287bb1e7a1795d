// lockstep doctor: diagnoses a cluster and suggests fixes.
#include <unistd.h>

#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/doctor/bundle.h"
#include "apps/lockstep/doctor/gather.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

constexpr int kHealthy = 0;
constexpr int kWrong = 1;
constexpr int kBadUsage = 2;

struct DoctorOptions {
  GatherOptions gather;
  std::string etcdctl_flags;
  std::string lockstep_flags;
  std::string bundle;
  bool is_json = false;
};

base::Result<DoctorOptions> doctor_options(const runs::Flags& flags) {
  const base::Result<ClientOptions> client = client_options(flags, named_endpoints(flags));
  if (!client) return base::fail(client.error());
  if (client->endpoints.empty()) return runs::usage_error("name a member: lockstep doctor HOST:PORT");
  for (const std::string& warning : client->warnings) base::println(stderr, "lockstep: warning: {}", warning);
  const Timeouts usual;
  DoctorOptions out;
  out.gather = {client->endpoints,
                client->tls,
                client->user,
                {client->dial_timeout.value_or(usual.dial), client->command_timeout.value_or(usual.command)},
                client->token};
  out.etcdctl_flags = repeated_flags(flags, false);
  out.lockstep_flags = repeated_flags(flags, true);
  out.bundle = flags.text("bundle");
  if (flags.has("bundle") && !out.bundle.ends_with(".tar.gz")) return runs::usage_error("--bundle takes a name that ends with .tar.gz");
  out.is_json = flags.has("json") || flags.text("write-out") == "json";
  return out;
}

int refuse_doctor(int code, const std::string& text) {
  base::println(stderr, "lockstep: {}{}", text, code == kBadUsage ? " (see `lockstep doctor --help`)" : "");
  return code;
}

int examine(const DoctorOptions& options) {
  std::optional<BundleFile> bundle;
  if (!options.bundle.empty()) {
    base::Result<BundleFile> created = BundleFile::create(options.bundle);
    if (!created) return refuse_doctor(created.error().code == base::Code::invalid ? kBadUsage : kWrong, created.error().detail);
    bundle.emplace(std::move(*created));
  }
  base::Result<ClusterFacts> facts = gather(options.gather);
  if (!facts) {
    const bool is_bad_file = facts.error().code == base::Code::invalid || facts.error().code == base::Code::not_found;
    return refuse_doctor(is_bad_file ? kBadUsage : kWrong, facts.error().detail);
  }
  facts->tool_flags = service_of(*facts) != nullptr ? options.lockstep_flags : options.etcdctl_flags;
  const Findings findings = judge(*facts);
  const std::string text = options.is_json ? json_text(*facts, findings) : text_of(*facts, findings, ::isatty(STDOUT_FILENO) == 1);
  base::print("{}", text);
  if (bundle) {
    if (const base::Status written = bundle->write(bundle_of(*facts, findings), facts->now); !written) {
      return refuse_doctor(kWrong, written.error().detail);
    }
    if (!options.is_json) base::println("Saved {}.", options.bundle);
  }
  return is_healthy(findings) ? kHealthy : kWrong;
}

base::Result<int> run_doctor(const runs::Flags& flags) {
  const base::Result<DoctorOptions> options = doctor_options(flags);
  if (!options) return base::fail(options.error());
  return examine(*options);
}

}  // namespace

runs::Command doctor_command() {
  return {
      .name = "doctor",
      .arguments = "ENDPOINT...",
      .summary = "diagnose a cluster and suggest fixes",
      .description =
          "Examines a cluster of lockstepd, etcd or your own service without changing it, and lists its problems, the most severe "
          "first, each with a suggested fix. Name any member as HOST:PORT, https://HOST:PORT or unix:///PATH; the command finds the other members." +
          std::string(kVariablesHelp),
      .flags = with_client_flags({
          {"endpoints", "HOST:PORT,...", "members to contact, in addition to the ENDPOINT arguments"},
          {"dial-timeout", "TIME", "timeout for connecting to a member", "2s"},
          {"command-timeout", "TIME", "timeout for a member's responses", "5s"},
          {"bundle", "FILE.tar.gz", "also save a support bundle, which contains no keys, values or passwords"},
          runs::kJsonFlag,
          {"write-out", "FORMAT", "`-w json` is the same as --json; other formats are ignored", "", 'w'},
          {"auth-jwt-token", "TOKEN", "token to authenticate with, instead of --user"},
      }),
      .example = "doctor 127.0.0.1:2379",
      .exit_codes =
          "0 no problem was found, or only advice; 1 a problem was found, or the diagnosis is incomplete; 2 invalid command line.",
      .run = run_doctor};
}

}  // namespace lockstep
