// lockstep doctor: what is wrong with a cluster, and what to do about it.
#include <unistd.h>

#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/client/shell_word.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/doctor/bundle.h"
#include "apps/lockstep/doctor/gather.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/rules.h"

namespace lockstep {

namespace {

constexpr int kHealthy = 0;
constexpr int kWrong = 1;
constexpr int kBadUsage = 2;

constexpr Flag kDoctorFlags[] = {
    {"endpoints", "HOST:PORT,...", "any of the members; the others are found. https:// before it for TLS, unix:///PATH for a socket"},
    {"dial-timeout", "TIME", "for the first word of a member; 2s"},
    {"command-timeout", "TIME", "for its answers; 5s"},
    {"json", "", "for programs"},
    {"bundle", "FILE.tar.gz", "also save what a second person needs: no keys, values or passwords are in it"},
};

std::string doctor_usage() {
  return "lockstep doctor ENDPOINTS [FLAGS]   what is wrong with a cluster, the worst first, and what to do about it\n\n"
         "  lockstep doctor 127.0.0.1:2379\n\n"
         "Asks any etcd v3 servers, and changes nothing.\n\n" +
         help_of(kDoctorFlags) + client_flags_help() +
         "\nExit codes: 0 nothing is wrong, or there is only advice; 1 something is wrong, or could not be found out; 2 a wrong command line.\n";
}

struct DoctorOptions {
  GatherOptions question;
  std::string tool = "etcdctl";
  std::string bundle;
  bool is_json = false;
};

tl::unexpected<base::Error> bad_doctor(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }

base::Result<DoctorOptions> doctor_options(const Flags& flags) {
  std::string endpoints;
  for (const std::string& list : flags.words()) endpoints += list + ",";
  endpoints += endpoints.empty() ? flag_or_variable(flags, "endpoints") : flags.text("endpoints");
  const base::Result<ClientOptions> client = client_options(flags, endpoints);
  if (!client) return base::fail(client.error());
  if (client->endpoints.empty()) return bad_doctor("name a member: lockstep doctor HOST:PORT");
  if (flags.has("auth-jwt-token")) return bad_doctor("doctor does not take --auth-jwt-token; log in with --user");
  for (const std::string& warning : client->warnings) std::fprintf(stderr, "lockstep: warning: %s\n", warning.c_str());
  const Timeouts usual;
  DoctorOptions out;
  out.question = {client->endpoints,
                  client->tls,
                  client->user,
                  {client->dial_timeout.value_or(usual.dial), client->command_timeout.value_or(usual.command)}};
  // Flags only: etcdctl reads the variables itself, and refuses a flag beside its variable.
  for (const std::string_view name : {"cacert", "cert", "key"}) {
    if (flags.has(name)) out.tool.append(" --").append(name).append("=").append(shell_word(flags.text(name)));
  }
  if (flags.has("user") && !client->user.name.empty()) out.tool += " --user=" + shell_word(client->user.name);
  out.bundle = flags.text("bundle");
  if (flags.has("bundle") && !out.bundle.ends_with(".tar.gz")) return bad_doctor("--bundle takes a name that ends with .tar.gz");
  out.is_json = flags.has("json") || flags.text("write-out") == "json";
  return out;
}

int refuse_doctor(int code, const std::string& text) {
  std::fprintf(stderr, "lockstep: %s%s\n", text.c_str(), code == kBadUsage ? " (see `lockstep doctor --help`)" : "");
  return code;
}

int examine(const DoctorOptions& options) {
  std::optional<BundleFile> bundle;
  if (!options.bundle.empty()) {
    base::Result<BundleFile> created = BundleFile::create(options.bundle);
    if (!created) return refuse_doctor(created.error().code == base::Code::invalid ? kBadUsage : kWrong, created.error().detail);
    bundle.emplace(std::move(*created));
  }
  base::Result<ClusterFacts> facts = gather(options.question);
  if (!facts) {
    const bool is_bad_file = facts.error().code == base::Code::invalid || facts.error().code == base::Code::not_found;
    return refuse_doctor(is_bad_file ? kBadUsage : kWrong, facts.error().detail);
  }
  facts->tool = options.tool;
  const Findings findings = judge(*facts);
  const std::string text = options.is_json ? json_text(*facts, findings) : text_of(*facts, findings, ::isatty(STDOUT_FILENO) == 1);
  std::fputs(text.c_str(), stdout);
  if (bundle) {
    if (const base::Status written = bundle->write(bundle_of(*facts, findings), facts->now); !written) {
      return refuse_doctor(kWrong, written.error().detail);
    }
    if (!options.is_json) std::printf("Saved %s.\n", options.bundle.c_str());
  }
  return is_healthy(findings) ? kHealthy : kWrong;
}

}  // namespace

int run_doctor(const std::vector<std::string>& arguments) {
  const base::Result<Flags> flags = parse_with_global_flags(arguments, kDoctorFlags);
  if (!flags) return refuse_doctor(kBadUsage, flags.error().detail);
  if (flags->has("help")) {
    std::printf("%s", doctor_usage().c_str());
    return kHealthy;
  }
  const base::Result<DoctorOptions> options = doctor_options(*flags);
  if (!options) return refuse_doctor(kBadUsage, options.error().detail);
  return examine(*options);
}

}  // namespace lockstep
