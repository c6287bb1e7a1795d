#include "core/service/recovery/start_check.h"

#include <chrono>
#include <cstdint>
#include <optional>

#include "core/base/log_text.h"
#include "core/base/utf8.h"
#include "core/service/leader/versions.h"
#include "core/service/state/migrations.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

constexpr base::Duration kComparisonLogInterval = std::chrono::seconds(10);

}  // namespace

StartCheck::StartCheck(CallContext& context, std::function<void()> on_passed) : context_(context), on_passed_(std::move(on_passed)) {
  BuildCheck& check = context_.machine.build_check();
  check.begin();
  // A member applies only what its own WAL has.
  if (!context_.replica.log().contains(check.noted_entry())) check.forget_noted_entry();
  if (check.skipped().schema || check.skipped().replay || check.skipped().indexes) {
    context_.world.observer.log(io::Level::warn,
                                "a flag --unsafe-skip-… turns off a check of this build; remove it once its cause is gone");
  }
  must_compare_ = must_compare_snapshot_ = !check.is_trusted() && !check.skipped().indexes;
  check.set_store_listener([this] { on_store_replaced(); });
  retry_after({});
}

void StartCheck::stop() {
  timer_.disarm();
  context_.machine.build_check().set_store_listener({});
}

void StartCheck::on_serving() {
  must_compare_snapshot_ = false;
  if (has_matched_) context_.machine.build_check().trust();
}

// A member accepts no snapshot while it compares, but one may have been on its way.
void StartCheck::on_store_replaced() {
  has_matched_ = false;
  if (!std::exchange(must_compare_snapshot_, false) && !must_compare_) return;
  must_compare_ = true;
  comparison_.reset();
  context_.machine.build_check().set_comparing(0);
  retry_after({});
}

// Here and below, a damaged row says nothing about the build, and must not keep a member from starting. The next handler that reads it
// reports it.
std::string StartCheck::check_samples() {
  for (const MigrationDefinition& migration : context_.machine.schema().definition().migrations) {
    const std::string fault = fault_in_samples(context_.machine, migration).value_or("");
    if (!fault.empty()) return changed_function_text(migration, base::to_valid_utf8(fault));
  }
  return "";
}

std::string StartCheck::compare_some() {
  const base::Instant now = context_.world.clock.now();
  if (!comparison_) {
    comparison_.emplace(context_.machine);
    compares_since_ = logs_at_ = now;
  }
  FunctionCheck& comparison = *comparison_;
  io::Slice slice(context_.loop.budget(), context_.limits.comparison_slice_steps);
  while (!comparison.is_over() && slice.take(io::Work::row_read)) {
    if (std::string fault = comparison.step().value_or(""); !fault.empty()) return fault;
  }
  if (!comparison.is_over()) {
    show_progress(comparison);
    return "";
  }

  if (comparison.row_count() > 0) {
    context_.world.observer.log(io::Level::info, "compared the indexes and copies with this build's functions",
                                {{"rows", static_cast<std::int64_t>(comparison.row_count())},
                                 {"took", std::string_view(base::duration_text(now - compares_since_))}});
  }
  has_matched_ = !comparison.has_gaps();
  must_compare_ = false;
  comparison_.reset();
  return "";
}

void StartCheck::show_progress(const FunctionCheck& comparison) {
  context_.machine.build_check().set_comparing(comparison.row_count() - comparison.visited_count());
  if (context_.world.clock.now() < logs_at_) return;
  logs_at_ = context_.world.clock.now() + kComparisonLogInterval;
  context_.world.observer.log(
      io::Level::info, "comparing the indexes and copies with this build's functions before serving clients",
      {{"compared", static_cast<std::int64_t>(comparison.visited_count())}, {"rows", static_cast<std::int64_t>(comparison.row_count())}});
}

// The only member of a cluster needs no one's agreement, and its first clients expect the new methods.
bool StartCheck::is_about_to_upgrade() const {
  const Machine& machine = context_.machine;
  if (context_.replica.configuration().members.size() > 1 || context_.world.clock.now() >= serves_by_) return false;
  if (context_.is_below_floor()) return false;  // the level must rise first, and that follows this check
  if (holds_version(context_)) return false;
  const std::optional<StoredSchema> next = machine.is_founded() ? next_schema(machine) : std::nullopt;
  return next && !drop_obstacle(machine, *next) && !machine.kept_indexes().delays_upgrade();
}

void StartCheck::on_timer() {
  BuildCheck& check = context_.machine.build_check();
  const base::Duration poll_interval = context_.config.heartbeat_interval / 20;
  if (context_.is_stopped) return;
  if (check.is_replaying() || context_.machine.versions().too_old_version() != 0 || context_.replica.is_installing())
    return retry_after(poll_interval);

  if (!check.has_passed()) {
    std::string fault = check.skipped().indexes || comparison_ ? "" : check_samples();
    if (fault.empty() && must_compare_) fault = compare_some();
    if (!fault.empty()) {
      return context_.failure.on_read_failed(
          {base::Code::invalid, fault + ". If no build matches it, run with --unsafe-skip-index-check until it is replaced"});
    }
    if (must_compare_) return retry_after({});

    check.pass();
    context_.machine.versions().report_schema();
    serves_by_ = context_.world.clock.now() + 3 * context_.config.election_timeout;
    on_passed_();
  }
  if (serve_) is_about_to_upgrade() ? retry_after(poll_interval) : std::exchange(serve_, {})();
}

}  // namespace service
