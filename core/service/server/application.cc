#include "core/service/server/application.h"

#include <algorithm>
#include <utility>

#include "core/node/request/quota.h"
#include "core/node/server/options.h"
#include "core/node/server/peer_service.h"
#include "core/service/leader/schema_monitor.h"
#include "core/service/recovery/build_monitor.h"
#include "core/service/server/running_service.h"

namespace service::inline lockstep_internal {

namespace {

// The caches of rows and of packs each get an eighth of the memory that neither the keys nor the rest of the member can claim. The changes
// of one entry get a quarter of the limit, but enough for an entry of large rows. So do the old keys of long reads.
Options with_memory_shares(Options options) {
  constexpr std::uint64_t kLookupCacheMax = 512U << 20U;
  options.tuning.store_lookup_cache_bytes += std::min(node::spare_memory_bytes(options.config) / 8, kLookupCacheMax);
  if (const std::uint64_t limit = options.config.memory_limit_bytes; limit > 0) {
    options.limits.entry_memory_bytes_max = std::max(limit / 4, options.limits.entry_bytes_max / 8 * 9);
    options.limits.long_key_bytes_max = std::min(options.limits.long_key_bytes_max, limit / 4);
  }
  return options;
}

class ServiceApplication final : public node::Application {
 public:
  ServiceApplication(const io::World& world, std::unique_ptr<lockstep::Service> service, Options options)
      : observer_(world.observer),
        options_(with_memory_shares(std::move(options))),
        schema_(std::move(service)),
        machine_(world, node::store_options(options_.tuning), schema_, options_.config.understood_level,
                 options_.config.build + options_.libraries, options_.limits, options_.config.election_timeout) {
    machine_.handlers().set_watch(options_.handler_watch);
    machine_.applier().set_change_observer(options_.on_change);
    if (options_.checks_invariants) machine_.check_invariants_always();
    machine_.build_check().configure(options_.handler_watch != nullptr ? options_.handler_watch->applied_note() : nullptr,
                                     options_.skipped_checks);
  }

  std::string_view name() const override { return schema_.definition().name; }
  const node::Config& config() const override { return options_.config; }
  const node::Tuning& tuning() const override { return options_.tuning; }
  node::Machine& machine() override { return machine_; }

  void on_starting() override {
    observer_.log(io::Level::info, "starting " + std::string(name()) + " server",
                  {{"version", std::int64_t{schema_.definition().version}}, {"name", options_.config.name}});
    const auto& indexes = schema_.definition().indexes;
    if (!schema_.definition().reads_may_throw &&
        std::any_of(indexes.begin(), indexes.end(), [](const auto& one) { return one.since > 1; })) {
      observer_.log(io::Level::warn,
                    "while an index is being filled, it looks empty to a handler that must wait for it; see reads_may_throw()");
    }
    machine_.handlers().reports().warn_of_renamed();
    for (int i = 0; i < schema_.descriptor().method_count(); ++i) {
      const std::string method(schema_.descriptor().method(i)->name());
      if (!schema_.find_method(method))
        observer_.log(io::Level::warn, "a method has no handler, so its calls will fail", {{"method", method}});
    }
  }

  void add_to(node::PeerService& peers) override {
    // At a feature level without a stored schema, a leader of 0.6.0 raises the version as far as these responses allow.
    peers.add_level(version_path_, schema_.definition().version, [this] { return static_cast<std::uint32_t>(machine_.header().version); });
    peers.add_ungated(kPeerCrashPath,
                      [this](std::string_view /*request*/) { return running_ != nullptr ? running_->crash_report() : std::nullopt; });
    peers.add_ungated(kPeerRoomPath,
                      [this](std::string_view /*request*/) { return running_ != nullptr ? running_->room_report() : std::nullopt; });
    peers.add_ungated(kPeerSchemaPath, [this](std::string_view request) {
      return running_ != nullptr ? running_->old_state().respond(request) : std::nullopt;
    });
  }

  std::unique_ptr<node::RunningApplication> run(const node::MemberParts& parts) override {
    auto running = std::make_unique<RunningService>(parts, machine_, options_);
    running_ = running.get();
    return running;
  }

 private:
  io::Observer& observer_;
  const Options options_;
  const Schema schema_;
  const std::string version_path_ = version_path(schema_);
  Machine machine_;
  RunningService* running_ = nullptr;  // from run() on; no peer calls after its end
};

}  // namespace

node::Tuning Options::default_tuning() {
  node::Tuning tuning;
  tuning.quota_bytes_default = -1;
  tuning.store_neighbour_rows = 128;
  tuning.store_batch_delays_max = 8;  // a restart then applies less than a second of entries again
  tuning.store_job_slice_us = 150;
  tuning.recent_rows = UINT64_MAX;  // only their bytes count
  tuning.limits_key_memory = true;
  tuning.overload_text = "lockstep: this member is overloaded";
  tuning.marks_errors = true;
  tuning.exposed_headers = "lockstep-position, lockstep-cursor, www-authenticate";
  tuning.refuses_foreign_pages = true;
  tuning.how_to_free_space = "erase rows";
  return tuning;
}

std::unique_ptr<node::Application> make_application(const io::World& world, std::unique_ptr<lockstep::Service> service, Options options) {
  return std::make_unique<ServiceApplication>(world, std::move(service), std::move(options));
}

}  // namespace service
