// Defines bisect_command() (service_archive.h).
//
// An invariant may read every row, and a replay cannot go back. So the first pass checks the invariants rarely. Each further pass begins
// at a base again, and checks them more often between the last good point and the first bad one.
#include <algorithm>
#include <string>
#include <utility>

#include "apps/lib/archive/list.h"
#include "apps/lib/archive/service_archive.h"
#include "apps/lib/archive/session.h"
#include "apps/lib/runs/progress_line.h"
#include "core/base/format.h"
#include "core/service/state/machine.h"

namespace archive::inline lockstep_internal {

namespace {

constexpr int kInvariantBroken = 3;

class Bisection {
 public:
  Bisection(const Application& application, const std::vector<Invariant>& invariants, Session& session)
      : application_(application), invariants_(invariants), session_(session) {}

  base::Result<int> run(std::uint64_t step) {
    const base::Result<std::vector<Range>> ranges = session_.ranges();
    if (!ranges) return base::fail(ranges.error());
    if (base::Status prepared = session_.prepare_replay(); !prepared) return base::fail(prepared.error());
    for (const Range& range : *ranges) {
      if (base::Status searched = search(range, step); !searched) return base::fail(searched.error());
      if (broken_ != nullptr) return kInvariantBroken;
      if (range.extent.end == Extent::End::fault) return base::fail(base::Code::damaged, range.extent.reason);
    }
    base::println("All {} invariants hold wherever they were checked, which is every {} entries.", invariants_.size(), step);
    return 0;
  }

 private:
  base::Status search(const Range& range, std::uint64_t step) {
    constexpr std::uint64_t kChecksPerPass = 64;
    good_ = range.base->name.index;
    bad_ = range.extent.last;
    if (base::Status checked = run_pass(step); !checked || broken_ == nullptr) return checked;
    while (bad_.since(good_) > 1) {
      if (base::Status checked = run_pass(1 + (bad_.since(good_) - 1) / kChecksPerPass); !checked) return checked;
      if (broken_ == nullptr) return base::fail(base::Code::io, "an invariant has different results for the same state");
    }
    const std::string what = bad_ == good_ ? "is already broken in the base at index " + to_text(bad_) : "is broken by " + culprit_;
    base::println("The invariant \"{}\" {}", broken_->name, what);
    return {};
  }

  // Narrows the range from `good_` to `bad_`.
  base::Status run_pass(std::uint64_t step) {
    ASSERT(step > 0);
    ASSERT(good_ <= bad_);
    Warnings warnings;
    const base::Result<std::unique_ptr<Replay>> opened = replay_to_index(session_, session_.history(), good_, warnings);
    if (!opened) return base::fail(opened.error());
    Replay& replay = **opened;
    const base::LogIndex first = good_;
    runs::ProgressLine progress("checking", "entries", true);
    for (;;) {
      if (base::Status checked = check(static_cast<service::Machine&>(replay.machine())); !checked) return checked;
      if (broken_ != nullptr) break;
      good_ = replay.index();
      if (good_ == bad_) return {};
      for (const base::LogIndex next = std::min(bad_, good_.plus(step)); replay.index() < next;) {
        const base::Result<bool> has_stepped = replay.step();
        if (!has_stepped) return base::fail(has_stepped.error());
        if (!*has_stepped) return base::fail(base::Code::not_found, session_.history().end_at(replay.index()).reason);
      }
      progress.show(replay.index().since(first), bad_.since(first));
    }
    bad_ = replay.index();
    if (bad_ > first) culprit_ = entry_text(application_, bad_, replay.entry());
    return {};
  }

  base::Status check(service::Machine& machine) {
    broken_ = nullptr;
    for (const Invariant& invariant : invariants_) {
      bool holds = false;
      const base::Result<lockstep::detail::Outcome> outcome = machine.handlers().inspect(
          {"predicate", invariant.name}, [&](const lockstep::Read& at) { holds = invariant.holds(*machine.schema().service(), at); });
      if (!outcome) return base::fail(outcome.error());
      // It has used an index that is being filled.
      if (holds || std::holds_alternative<lockstep::Wait>(*outcome)) continue;
      broken_ = &invariant;
      break;
    }
    return {};
  }

  const Application& application_;
  const std::vector<Invariant>& invariants_;
  Session& session_;
  base::LogIndex good_;
  base::LogIndex bad_;
  const Invariant* broken_ = nullptr;  // at `bad_`
  std::string culprit_;                // that entry
};

base::Result<int> bisect(const Application& application, std::vector<Invariant> invariants, const runs::Flags& flags) {
  const base::Result<std::optional<std::uint64_t>> step = number_flag(flags, "step");
  if (!step) return base::fail(step.error());
  std::string names;
  for (const Invariant& invariant : invariants) names += (names.empty() ? "\"" : ", \"") + invariant.name + "\"";
  if (names.empty()) return runs::usage_error("the simulation has no invariant that reads only the tables; add one with always()");
  if (flags.is_given("invariant")) std::erase_if(invariants, [&](const Invariant& one) { return one.name != flags.text("invariant"); });
  if (invariants.empty()) return runs::bad_value({"invariant", flags.text("invariant")}, "one of " + names);
  return Session::run(application, flags, [&](Session& session) { return Bisection(application, invariants, session).run(**step); });
}

}  // namespace

runs::Command bisect_command(const Application& application, std::vector<Invariant> invariants) {
  return {.name = "archive bisect",
          .arguments = "DIR",
          .summary = "find the archived request that broke an invariant",
          .description =
              "Replays an archive, checks the predicates of always() along it, and names the request and the caller after which "
              "one stopped holding. It can miss a violation that ends within --step entries." +
              std::string(kReplayHelp),
          .flags = {{"invariant", "NAME", "check only this invariant"},
                    {"step", "N", "check after every N entries until an invariant is broken", "4096"},
                    kHistoryFlag,
                    kFromFlag,
                    kSkipHashFlag},
          .example = "archive bisect /var/lib/lockstep-archive",
          .exit_codes = "0 the invariants hold; 1 the replay failed; 2 invalid command line; 3 an invariant is broken.",
          .run = [&application, all = std::move(invariants)](const runs::Flags& flags) { return bisect(application, all, flags); }};
}

}  // namespace archive
