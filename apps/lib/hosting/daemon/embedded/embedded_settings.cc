#include "apps/lib/hosting/daemon/embedded/embedded_settings.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lib/hosting/settings/config_file.h"

namespace hosting::inline lockstep_internal {

namespace {

using LogCallback = decltype(lockstep::MemberOptions::log);

class CallbackTarget final : public io::real::LogTarget {
 public:
  explicit CallbackTarget(LogCallback callback) : callback_(std::move(callback)) {}

  bool write(io::Level level, std::string_view line) override {
    static_assert(static_cast<int>(io::Level::error) == static_cast<int>(lockstep::LogLevel::error));
    callback_(static_cast<lockstep::LogLevel>(std::min(level, io::Level::error)), line.substr(0, line.size() - 1));
    return true;
  }

 private:
  const LogCallback callback_;
};

Parsed<bool> check_needs_no_process(const Settings& settings) {
  for (const std::string_view flag : {"check", "flight-recorder-bytes", "flight-recorder-renew", "handler-timeout", "version"}) {
    if (!settings.is_set(flag)) continue;
    // An embedded member has no watchdog, so it cannot keep the default limit either.
    const bool is_off = flag == "handler-timeout" ? duration_of(settings, flag) == base::Duration()
                                                  : is_default(*settings.program->find_flag(flag), settings.get(flag));
    if (is_off) continue;
    return refuse(ExitCode::failed, "the setting \"" + std::string(flag) + "\" needs a process of its own; remove it, or use serve()");
  }
  return true;
}

}  // namespace

Parsed<Settings> read_embedded_settings(const Program& program, const std::map<std::string, std::string>& values) {
  std::vector<std::string> arguments;
  for (const auto& [name, value] : values) {
    if (program.find_flag(name) == nullptr || name == "help") {
      return refuse(ExitCode::failed, "there is no setting \"" + name + "\"; use the name of a daemon's flag, without its dashes");
    }
    arguments.push_back(("--" + name + "=").append(value));
  }
  Parsed<Settings> settings = parse_arguments(program, arguments);
  if (settings) settings = with_config_file(std::move(*settings));
  if (!settings) return settings;
  if (const Parsed<bool> checked = check_needs_no_process(*settings); !checked) return std::unexpected(checked.error());
  return settings;
}

base::Result<std::shared_ptr<io::real::LogWriter>> open_embedded_log(const Settings& settings, const LogOptions& options,
                                                                     const LogCallback& callback) {
  base::Result<std::vector<std::unique_ptr<io::real::LogTarget>>> targets;
  if (!callback || settings.is_set("log-outputs")) targets = open_log_targets(options);
  if (!targets) return base::fail(targets.error());

  io::real::LogWriterOptions writer_options;
  if (callback) {
    targets->push_back(std::make_unique<CallbackTarget>(callback));
    writer_options.shutdown_timeout = std::chrono::years(100);  // the callback may use what the program destroys next
  }
  return std::make_shared<io::real::LogWriter>(std::move(*targets), writer_options);
}

}  // namespace hosting
