#include "apps/lockstepd/options.h"

#include <algorithm>
#include <utility>

#include "apps/lib/hosting/recording/recorded_flags.h"
#include "apps/lockstepd/auth_options.h"
#include "apps/lockstepd/compaction_options.h"
#include "apps/lockstepd/feature_gates.h"
#include "apps/lockstepd/standby_options.h"

namespace lockstepd {
namespace {

Parsed<bool> fill_store(const Settings& settings, Options& options) {
  etcd::ServerConfig& config = options.config;
  // An explicit 0 selects etcd's default, even if the store is larger.
  if (config.quota_backend_bytes == 0 && settings.is_set("quota-backend-bytes")) config.quota_backend_bytes = node::kQuotaBytesDefault;
  // Each new leader resets the leases without checkpoints, so renewals could keep long leases from ever expiring.
  const std::string defaults = boolean_of(settings, "flight-recorder-renew") ? "LeaseCheckpoint=true," : "";
  const Parsed<FeatureGates> gates = parse_feature_gates(defaults + std::string(settings.get("feature-gates")));
  if (!gates) return std::unexpected(gates.error());
  config.lease_checkpoint = gates->lease_checkpoint;
  config.initial_corrupt_check = gates->initial_corrupt_check;
  config.compact_hash_check = gates->compact_hash_check;
  config.feature_gates = gates->all;
  options.warnings.insert(options.warnings.end(), gates->warnings.begin(), gates->warnings.end());
  config.max_txn_ops = count_of(settings, "max-txn-ops");
  const std::int64_t compaction_limit = number_of(settings, "compaction-batch-limit");
  if (compaction_limit > 0) config.compaction_batch_limit = static_cast<std::uint64_t>(compaction_limit);
  const base::Duration compaction_pause = duration_of(settings, "compaction-sleep-interval");
  if (compaction_pause > base::Duration(0)) config.compaction_sleep_interval = compaction_pause;
  const Parsed<etcd::AutoCompaction> auto_compaction = read_auto_compaction(settings);
  if (!auto_compaction) return std::unexpected(auto_compaction.error());
  config.auto_compaction = *auto_compaction;
  constexpr base::Duration kProgressIntervalMin = std::chrono::milliseconds(100);
  const base::Duration progress_interval = duration_of(settings, "watch-progress-notify-interval");
  if (progress_interval != base::Duration(0)) config.watch_progress_notify_interval = std::max(progress_interval, kProgressIntervalMin);
  return true;
}

// Behaviour reference §8.3 and §8.5. A time of 0 or less disables the first two checks.
Parsed<bool> fill_checks(const Settings& settings, etcd::ServerConfig& config) {
  constexpr base::Duration kNone{0};
  config.corrupt_check_time = std::max(duration_of(settings, "corrupt-check-time"), kNone);
  config.downgrade_check_time = std::max(duration_of(settings, "downgrade-check-time"), kNone);
  config.compact_hash_check_time = duration_of(settings, "compact-hash-check-time");
  if (config.compact_hash_check_time > kNone) return true;
  return refuse(ExitCode::failed, "--compact-hash-check-time must be >0 (set to " + std::string(settings.get("compact-hash-check-time")) + ")");
}

}  // namespace

Parsed<Options> make_options(const Settings& settings, const std::string& default_host, bool is_replay) {
  Options options;
  Parsed<bool> filled = read_member(settings, default_host, is_replay, options, options.config);
  if (filled) filled = fill_store(settings, options);
  if (filled) filled = fill_checks(settings, options.config);
  if (filled) filled = read_process(settings, options, options.config);
  if (!filled) return std::unexpected(filled.error());
  Parsed<etcd::AuthConfig> auth = read_auth(settings, options.warnings);
  if (!auth) return std::unexpected(auth.error());
  options.config.auth = std::move(*auth);
  filled = read_connections(settings, options, options.config);
  if (filled) filled = read_standby(settings, options);
  if (!filled) return std::unexpected(filled.error());
  return options;
}

Parsed<Options> make_valid_options(const Settings& settings, const Host& host, bool is_replay) {
  Parsed<Options> options = make_options(settings, host.address, is_replay);
  if (!options) return options;
  use_memory_of(host.memory_bytes, *options, options->config);
  if (const base::Status valid = etcd::validate(options->config); !valid) return refuse(ExitCode::failed, valid.error().detail);
  return options;
}

base::Result<etcd::ServerConfig> config_of(const flight::Head& head) {
  const Parsed<Settings> settings = settings_of(program(), head);
  if (!settings) return unusable_recording(settings.error());
  Parsed<Options> options = make_valid_options(*settings, host_of(head), true);
  if (!options) return unusable_recording(options.error());
  return std::move(options->config);
}

}  // namespace lockstepd
