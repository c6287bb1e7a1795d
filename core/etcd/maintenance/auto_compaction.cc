#include "core/etcd/maintenance/auto_compaction.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/etcd/answer.h"
#include "core/etcd/command.h"
#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

namespace {

using Mode = AutoCompaction::Mode;

constexpr base::Duration kPeriodMax = std::chrono::hours(1);  // between compactions; samples are a tenth of the period apart
constexpr int kLooksPerPeriod = 10;
constexpr base::Duration kIntervalMin = std::chrono::milliseconds(10);  // between samples, however short the retention is

base::Duration period_of_compactions(const AutoCompaction& settings) { return std::min(settings.period, kPeriodMax); }

base::Duration interval_of(const ServerConfig& config) {
  if (config.auto_compaction.mode != Mode::periodic) return config.tuning.auto_compaction_interval;
  return std::max(period_of_compactions(config.auto_compaction) / kLooksPerPeriod, kIntervalMin);
}

}  // namespace

std::unique_ptr<node::BackgroundTask> make_auto_compaction(ServiceContext& context) { return std::make_unique<AutoCompactor>(context); }

AutoCompactor::AutoCompactor(ServiceContext& context)
    : context_(context),
      settings_(context.config.auto_compaction),
      interval_(interval_of(context.config)),
      samples_max_(settings_.mode == Mode::periodic ? static_cast<std::size_t>(settings_.period / interval_) + 1 : 1) {}

AutoCompactor::~AutoCompactor() { stop(); }

void AutoCompactor::start() {
  if (settings_.mode == Mode::off) return;
  last_success_ = context_.world.clock.now();
  sample_revision();
}

void AutoCompactor::on_leader(base::MemberId leader) { is_leading_ = leader == context_.replica.identity().member; }

void AutoCompactor::stop() {
  timer_.disarm();
  reconciler_.cancel();
}

void AutoCompactor::sample_revision() {
  samples_.push_back(to_signed(context_.machine.store().current()));
  if (samples_.size() > samples_max_) samples_.pop_front();
  context_.world.clock.arm(timer_, context_.world.clock.now() + interval_);
}

void AutoCompactor::on_timer() {
  if (is_leading_ && proposed_ == 0 && !context_.is_standby()) {
    if (const std::optional<std::int64_t> revision = due()) compact(*revision);
  }
  sample_revision();
}

std::optional<std::int64_t> AutoCompactor::due() const {
  if (settings_.mode == Mode::revision) {
    const std::int64_t revision = to_signed(context_.machine.store().current()) - settings_.revisions;
    return revision > 0 && revision != last_revision_ ? std::optional(revision) : std::nullopt;
  }
  const base::Duration wait = has_waited_period_ ? period_of_compactions(settings_) : settings_.period;
  const bool is_time = context_.world.clock.now() - last_success_ >= wait;
  return is_time && samples_.front() != last_revision_ ? std::optional(samples_.front()) : std::nullopt;
}

void AutoCompactor::compact(std::int64_t revision) {
  has_waited_period_ = true;
  proposed_ = revision;
  proposed_at_ = context_.world.clock.now();
  log(io::Level::info, "starting", {});
  etcdserverpb::CompactionRequest request;
  request.set_revision(revision);
  const base::Status proposed = reconciler_.propose_in_term(encode_command(CommandKind::compact, request));
  if (!proposed) finish(proposed.error().detail);
}

// If the revision was already compacted, that counts as success.
void AutoCompactor::on_ended(const node::Reconciler::Result& result) {
  if (!result) return finish(result.error().detail.empty() ? "refused" : result.error().detail);
  const std::string& response = *result;
  std::string compacted;
  node::append_error(compacted, ErrorId::compacted);
  const bool is_done = node::is_ok(response) || response == compacted;
  finish(is_done ? std::string_view() : node::payload_of(response));
}

void AutoCompactor::finish(std::string_view failure) {
  if (failure.empty()) {
    log(io::Level::info, "completed", {});
    last_revision_ = proposed_;
    last_success_ = proposed_at_;
  } else {
    log(io::Level::warn, "failed", failure);
  }
  proposed_ = 0;
}

void AutoCompactor::log(io::Level level, std::string_view what, std::string_view failure) const {
  const std::string text =
      std::string(what) + (settings_.mode == Mode::periodic ? " auto periodic compaction" : " auto revision compaction");
  if (failure.empty()) return context_.world.observer.log(level, text, {{"revision", proposed_}});
  context_.world.observer.log(level, text, {{"revision", proposed_}, {"error", failure}});
}

}  // namespace etcd
