// lockstep archive follow: runs an archiver until it is stopped, and serves its metrics.
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <string>

#include "apps/lib/client/endpoint.h"
#include "apps/lib/hosting/settings/values.h"
#include "apps/lockstep/archive/commands.h"
#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/client/client_flags.h"
#include "core/archive/archiver.h"
#include "core/base/format.h"
#include "core/node/metrics/metrics_text.h"
#include "core/rpc/http.h"

namespace lockstep {

namespace {

// The archiver would go on writing where no upload finds its files.
bool has_left(const std::string& path, const io::real::DataDirectory& directory) {
  struct stat named{};
  struct stat opened{};
  if (::stat(path.c_str(), &named) != 0) return errno == ENOENT;
  return ::fstat(directory.descriptor(), &opened) == 0 && (named.st_dev != opened.st_dev || named.st_ino != opened.st_ino);
}

class FollowRun final : private rpc::HttpHandler, private io::Completion {
 public:
  FollowRun(BenchWorld& world, const archive::ArchiverOptions& options)
      : world_(world),
        started_at_(world.world().clock.wall_now()),
        archiver_(world.world(), options, io::call_to<&FollowRun::on_refused>(this)) {}
  FollowRun(const FollowRun&) = delete;
  FollowRun& operator=(const FollowRun&) = delete;
  ~FollowRun() { world_.real().abandon(); }

  base::Status serve_metrics(const io::Address& address) {
    server_.add_http("/metrics", *this);
    const base::Result<io::Address> bound = server_.listen(address, rpc::Traffic::pages);
    if (!bound) return base::fail(bound.error().code, "--listen-metrics: " + bound.error().detail);
    world_.world().observer.log(io::Level::info, "serving metrics", {{"address", to_text(*bound)}});
    return {};
  }

  base::Status perform(const std::string& path, const io::real::DataDirectory& directory) {
    while (!world_.is_interrupted() && refusal_.empty()) {
      world_.real().run_turn(std::chrono::seconds(1));
      if (has_left(path, directory)) refusal_ = "the directory " + path + " has been moved, removed or replaced; start the archiver again";
    }
    world_.forget_interrupt();
    archiver_.stop(*this);
    while (!stopped_ && !world_.is_interrupted()) world_.real().run_turn(std::chrono::seconds(1));
    if (!refusal_.empty()) return base::fail(base::Code::invalid, refusal_);
    return stopped_.value_or(base::Status());
  }

 private:
  void on_refused(const std::string& why) { refusal_ = why; }
  void complete(base::Status status) override { stopped_ = std::move(status); }

  void handle(rpc::HttpCall& call) override {
    constexpr auto kGauge = node::MetricsText::Kind::gauge;
    const auto seconds = [](std::int64_t nanoseconds) { return static_cast<double>(nanoseconds) / 1e9; };
    const archive::Position& position = archiver_.position();
    const base::WallTime complete_until = archiver_.complete_until() == base::WallTime() ? started_at_ : archiver_.complete_until();
    node::MetricsText text;
    text.add(kGauge, "lockstep_archive_lag_seconds", "The archive may lack writes that were committed within this time.",
             seconds(std::max<std::int64_t>(0, world_.world().clock.wall_now().nanoseconds - complete_until.nanoseconds)));
    text.add(kGauge, "lockstep_archive_base_timestamp_seconds",
             "When the base from which the last entry can be restored was begun; 0 if there is none.",
             position.has_usable_base() ? seconds(position.base.created_at()) : 0);
    text.gauge("lockstep_archive_last_index", "The log index of the last entry that is durable in the archive.", position.last.value());
    text.gauge("lockstep_archive_history", "The number of the history that the archiver writes.",
               position.history % archive::kHistoriesPerArchive);
    text.add(kGauge, "lockstep_archive_clock_offset_seconds", "By how much the member's clock is ahead of the archiver's, at least.",
             seconds(archiver_.clock_offset().count()));
    text.counter("lockstep_archive_damaged_files_total", "Files that the archiver has found damaged or missing.",
                 archiver_.counts().damaged_files);
    text.counter("lockstep_archive_gaps_total", "Times that the members had dropped entries before they were archived.",
                 archiver_.counts().gaps);
    constexpr std::string_view kErrorsHelp = "Errors after which the archiver has tried again.";
    text.counter("lockstep_archive_errors_total", kErrorsHelp, archiver_.counts().disk_errors, {{"source", "disk"}});
    text.counter("lockstep_archive_errors_total", kErrorsHelp, archiver_.counts().member_errors, {{"source", "member"}});
    call.respond({200, "text/plain; version=0.0.4; charset=utf-8", {}, text.take()});
  }

  BenchWorld& world_;
  const base::WallTime started_at_;
  archive::Archiver archiver_;
  rpc::Server server_{world_.world(), {}};
  std::string refusal_;
  std::optional<base::Status> stopped_;
};

base::Result<archive::ArchiverOptions> archiver_options(const runs::Flags& flags, const ClientOptions& client) {
  if (client.endpoints.empty()) return runs::usage_error("name the members with --endpoints HOST:PORT,...");
  archive::ArchiverOptions options{client.endpoints, client.user.name, client.user.password, client.token, {}};
  options.timeout = client.command_timeout.value_or(options.timeout);
  for (const auto& [name, time] : {std::pair{"base-interval", &options.base_interval},
                                   {"file-time", &options.files.file_time},
                                   {"retention", &options.files.retention}}) {
    const std::optional<base::Duration> given = hosting::parse_duration(flags.text(name));
    const bool is_off = given == base::Duration() && time == &options.files.retention;
    if (!given || (*given < std::chrono::seconds(1) && !is_off) || *given > std::chrono::hours(24 * 365 * 50)) {
      return runs::bad_value({name, flags.text(name)}, "a time of at least 1s, in units up to hours, such as 90m or 168h");
    }
    *time = *given;
  }
  return options;
}

base::Status follow(const std::string& path, const ClientOptions& client, const archive::ArchiverOptions& options,
                    const std::optional<io::Address>& metrics) {
  const base::Result<io::real::DataDirectory> directory = io::real::DataDirectory::open(path);
  if (!directory) return base::fail(directory.error());
  BenchWorld world(*directory, io::Level::info);
  if (base::Status secured = world.secure(client.tls); !secured) return secured;
  FollowRun run(world, options);
  if (base::Status serving = metrics ? run.serve_metrics(*metrics) : base::Status(); !serving) return serving;
  return run.perform(path, *directory);
}

base::Result<int> run_follow(const runs::Flags& flags) {
  if (flags.words().size() != 1) return runs::usage_error("name the archive's directory, and nothing else");
  const base::Result<ClientOptions> client = client_options(flags, flag_or_variable(flags, "endpoints"));
  if (!client) return base::fail(client.error());
  const base::Result<archive::ArchiverOptions> options = archiver_options(flags, *client);
  if (!options) return base::fail(options.error());
  const std::string listen = flags.text("listen-metrics");
  const std::optional<io::Address> metrics = listen.empty() ? std::nullopt : parse_address(listen);
  if (!listen.empty() && (!metrics || metrics->security != io::Security::none))
    return runs::bad_value({"listen-metrics", listen}, "HOST:PORT");
  for (const std::string& warning : client->warnings) base::println(stderr, "lockstep: warning: {}", warning);
  const base::Status followed = follow(flags.words().front(), *client, *options, metrics);
  if (!followed) base::println(stderr, "lockstep: {}", followed.error().detail);
  return followed ? 0 : 1;
}

}  // namespace

runs::Command archive_follow_command() {
  return {.name = "archive follow",
          .arguments = "DIR",
          .summary = "copy a cluster's log into an archive, continuously",
          .description =
              "Follows the committed log of lockstepd or of your own service into the directory, until it gets SIGTERM or SIGINT. "
              "It continues where the archive ends. The members need --enable-log-api, and the client must be an administrator. "
              "The archive contains every value and every password hash." +
              std::string(kVariablesHelp),
          .flags = with_client_flags({
              {"endpoints", "HOST:PORT,...", "the members; name all of them", "127.0.0.1:2379"},
              {"base-interval", "TIME", "time between two copies of the whole store; a restore replays up to this much log", "6h"},
              {"retention", "TIME", "remove files that no point of this time needs; 0 keeps all", "168h"},
              {"file-time", "TIME", "time after which a log file gets its final name, and can be uploaded", "1m"},
              {"listen-metrics", "HOST:PORT", "serve /metrics for Prometheus at this address, without authentication"},
              {"command-timeout", "TIME", "time after which the archiver leaves a member that does not respond (default: 3s)"},
              {"auth-jwt-token", "TOKEN", "JWT to authenticate with, instead of --user"},
          }),
          .example = "archive follow /var/lib/lockstep-archive --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
          .exit_codes = "0 it was stopped; 1 the directory cannot be used, or all members refused it at its start; 2 invalid command line.",
          .run = run_follow};
}

}  // namespace lockstep
