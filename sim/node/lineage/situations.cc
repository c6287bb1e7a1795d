#include "sim/node/lineage/situations.h"

#include <chrono>
#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "io/sim/decisions.h"

namespace sim::inline lockstep_internal {

namespace {

using Fate = DataDirectory::Fate;

constexpr std::uint32_t kNoBackup = 0;
constexpr std::uint32_t kBackup = 1;
constexpr std::uint32_t kOtherBackup = 2;

// Writes the steps of one situation. The first history is 0.
class OperatorScript {
 public:
  explicit OperatorScript(Site& site)
      : site_(site), decisions_(site.plan.seed), count_(site.plan.members), first_(draw("lineage-first-machine", count_)) {}

  std::deque<OperatorStep> write(Situation situation) {
    site_.current.assign(count_, nullptr);
    for (std::uint32_t machine = 0; machine < count_ && situation != Situation::empties_first; ++machine)
      site_.current[machine] = directory(0, kNoBackup, Fate::serves);
    steps_.push_back({kFirstChangeAt, true, [] {}});
    switch (situation) {
      case Situation::restores_minority: restore_one_by_one(1, count_ / 2, Fate::any); break;
      case Situation::restores_majority: restore_majority(); break;
      case Situation::restores_all: restore_all(); break;
      case Situation::restores_unevenly: restore_unevenly(); break;
      case Situation::reuses_token: reuse_token(); break;
      case Situation::empties_first: empty_first(); break;
      case Situation::forces_one: force_one(); break;
      case Situation::loses_majority: lose_majority(); break;
    }
    return std::move(steps_);
  }

 private:
  std::uint32_t draw(std::string_view purpose, std::uint32_t limit) {
    return static_cast<std::uint32_t>(decisions_.below(purpose, {steps_.size()}, limit));
  }
  // The operator takes the machines in turn, from a drawn one on.
  std::uint32_t machine(std::uint32_t place) const { return (first_ + place) % count_; }
  std::uint32_t majority() const { return count_ / 2 + 1; }

  std::shared_ptr<DataDirectory> directory(std::uint32_t history, std::uint32_t backup, Fate fate) const {
    return std::make_shared<DataDirectory>(DataDirectory{history, fate, backup, count_});
  }

  // Half of the steps follow the previous one at once, so that members start at the same time.
  void add(std::function<void()> run, bool awaits_service = false) {
    constexpr std::uint32_t kPauseMillisecondsMax = 1200;
    const bool pauses = draw("lineage-pauses", 2) == 0;
    const std::chrono::milliseconds pause(pauses ? draw("lineage-pause", kPauseMillisecondsMax) : 0);
    steps_.push_back({steps_.back().at + pause, awaits_service, std::move(run)});
  }

  void install(std::uint32_t machine, const std::shared_ptr<DataDirectory>& directory, bool awaits_service = false) {
    add([&site = site_, machine, directory] { site.install(machine, directory); }, awaits_service);
  }

  // Sets the fate of the directories that are in use at that step.
  void give_up_current(Fate fate, bool awaits_service = false) {
    add(
        [&site = site_, fate] {
          for (const std::shared_ptr<DataDirectory>& one : site.current) one->fate = fate;
        },
        awaits_service);
  }

  void stop_all() {
    add([&site = site_] {
      for (std::uint32_t machine = 0; machine < site.current.size(); ++machine) site.install(machine, nullptr);
    });
  }

  void restore_one_by_one(std::uint32_t history, std::uint32_t count, Fate fate) {
    for (std::uint32_t place = 0; place < count; ++place) install(machine(place), directory(history, kBackup, fate));
  }

  void restore_majority() {
    give_up_current(Fate::stops);
    restore_one_by_one(1, majority(), Fate::serves);
  }

  void restore_all() {
    give_up_current(Fate::any);
    restore_one_by_one(1, count_, Fate::serves);
    // The next history has the same origin as this one.
    const bool is_all_again = draw("lineage-restores-all-again", 2) == 0;
    give_up_current(is_all_again ? Fate::any : Fate::serves, true);
    restore_one_by_one(2, is_all_again ? count_ : count_ / 2, is_all_again ? Fate::serves : Fate::any);
  }

  void restore_unevenly() {
    const std::uint32_t of_majority = draw("lineage-majority-is-empty", 3) == 0 ? kNoBackup : kBackup;
    const bool is_minority_empty = of_majority == kBackup && draw("lineage-minority-is-empty", 2) == 0;
    const std::uint32_t minority_from = draw("lineage-minority-from", count_);
    const bool majority_waits = of_majority == kNoBackup && site_.awaits_founding;
    const bool majority_joins = majority_waits && draw("lineage-majority-joins", 2) == 0;
    stop_all();
    for (std::uint32_t place = 0; place < count_; ++place) {
      const bool is_of_majority = (place + minority_from) % count_ >= count_ / 2;
      if (is_of_majority) {
        const std::shared_ptr<DataDirectory> made = directory(1, of_majority, majority_waits ? Fate::waits : Fate::serves);
        made->is_joining = majority_joins;
        install(machine(place), made);
      } else if (is_minority_empty) {
        install(machine(place), directory(1, kNoBackup, Fate::serves));  // an empty member adopts the restored history
      } else {
        install(machine(place), directory(2, kOtherBackup, Fate::any));
      }
    }
    // The operator forces a restored member that waits for its quorum.
    if (majority_waits && count_ == 3 && draw("lineage-forces-restored", 2) == 0) force(machine((count_ - minority_from) % count_), 2);
  }

  void reuse_token() {
    const std::shared_ptr<DataDirectory> old = site_.current[machine(0)];
    give_up_current(Fate::stops);
    stop_all();
    for (std::uint32_t place = 0; place < count_; ++place) install(machine(place + 1), directory(1, kNoBackup, Fate::serves));
    install(machine(0), old, true);
  }

  void empty_first() {
    const auto alone = [this](std::uint32_t history, std::uint32_t backup, Fate fate) {
      std::shared_ptr<DataDirectory> made = directory(history, backup, fate);
      made->listed_count = 1;
      return made;
    };
    site_.current[0] = alone(0, kNoBackup, Fate::serves);
    const bool is_restored = draw("lineage-first-is-restored", 2) == 0;
    // The command would find all listed members empty.
    if (site_.awaits_founding) add([&site = site_] { site.is_founding = false; });
    install(0, alone(1, is_restored ? kBackup : kNoBackup, !is_restored && site_.awaits_founding ? Fate::waits : Fate::stops));
  }

  void force_one() {
    give_up_current(Fate::any);
    force(machine(0));
  }

  void lose_majority() {
    const std::shared_ptr<DataDirectory> survivor = site_.current[machine(0)];
    give_up_current(Fate::any);
    stop_all();
    for (std::uint32_t place = 1; place < count_; ++place) install(machine(place), directory(2, kNoBackup, Fate::waits));
    // That is long enough for a command to give up on the survivor.
    steps_.push_back({steps_.back().at + std::chrono::seconds(3), false, [] {}});
    install(machine(0), survivor);
    force(machine(0));
  }

  void force(std::uint32_t survivor, std::uint32_t history = 1) {
    const bool drops_flag_early = draw("lineage-drops-flag-early", 2) == 0;
    add([&site = site_, survivor, history, drops_flag_early] {
      DataDirectory& forced = *site.current[survivor];
      forced.history = history;
      forced.fate = Fate::serves;
      forced.is_forced = forced.was_forced = true;
      forced.drops_flag_early = drops_flag_early;
      site.machines->restart(survivor);
    });
  }

  Site& site_;
  io::sim::Decisions decisions_;
  std::deque<OperatorStep> steps_;
  const std::uint32_t count_;
  const std::uint32_t first_;
};

}  // namespace

std::string_view to_text(Situation situation) {
  switch (situation) {
    case Situation::restores_minority: return "restores_minority";
    case Situation::restores_majority: return "restores_majority";
    case Situation::restores_all: return "restores_all";
    case Situation::restores_unevenly: return "restores_unevenly";
    case Situation::reuses_token: return "reuses_token";
    case Situation::empties_first: return "empties_first";
    case Situation::forces_one: return "forces_one";
    case Situation::loses_majority: return "loses_majority";
  }
  ASSERT(false && "a situation outside the enumeration");
  return {};
}

std::deque<OperatorStep> set_up_situation(Situation situation, Site& site) { return OperatorScript(site).write(situation); }

}  // namespace sim
