#include "core/archive/expiry.h"

#include <doctest/doctest.h>
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "property_tests/property.h"

namespace archive {
namespace {

constexpr std::uint32_t kOwnId = 7;
constexpr std::uint32_t kOtherId = 5;

// The state after an entry, and the last time at which the cluster had it.
struct ModelPoint {
  std::uint32_t history;
  std::uint64_t index;
  std::int64_t lasted_until;
  bool is_only_copy = false;  // the last point of a history that the next one does not continue
};

// An archive as an archiver would have written it, with every file that it ever had. Times are small numbers.
struct Model {
  std::vector<History> histories;
  std::vector<ModelPoint> points;
  std::int64_t now = 1;
  std::uint64_t index = 1;

  Header header() const {
    Header made;
    *made.mutable_source() = histories.back().source;
    made.set_created_at(now);
    made.set_running_time(now);
    return made;
  }

  void add_point() { points.push_back({histories.back().number, index, now}); }

  void pass(std::int64_t time) {
    now += time;
    points.back().lasted_until = now;
  }

  void add_base(bool is_damaged) {
    History& history = histories.back();
    if (!history.bases.empty() && history.bases.back().name.index.value() == index) return;
    history.bases.push_back({{FileName::Kind::base, history.number, base::LogIndex(index), {}}, header(), {}, std::nullopt});
    if (is_damaged) history.bases.back().damage = base::Error{base::Code::damaged, "damaged"};
  }

  // A base may fall into the middle of a log file.
  void add_log(std::uint64_t count, std::uint64_t base_after) {
    File file{{FileName::Kind::log, histories.back().number, base::LogIndex(index + 1), base::LogIndex(index + count)}, header(), {}, {}};
    for (std::uint64_t added = 1; added <= count; ++added) {
      pass(*rc::gen::inRange<std::int64_t>(1, 4));
      ++index;
      add_point();
      if (added == base_after) add_base(*rc::gen::inRange(0, 5) == 0);
    }
    file.summary.last = file.name.last;
    histories.back().logs.push_back(std::move(file));
  }

  void begin_history(std::uint32_t number, std::uint64_t lineage) {
    History& history = histories.emplace_back();
    history.number = number;
    history.source.set_application("etcd");
    history.source.set_lineage(lineage);
    add_point();
    add_base(false);
  }
};

Model draw_model() {
  Model model;
  model.begin_history(kOtherId * kHistoriesPerArchive + 1, 1);
  model.add_log(3, 2);
  model.begin_history(kOwnId * kHistoriesPerArchive + 1, 1);
  for (int step = *rc::gen::inRange(0, 40); step > 0; --step) {
    const int kind = *rc::gen::inRange(0, 12);
    if (kind > 2) {
      model.add_log(*rc::gen::inRange<std::uint64_t>(1, 5), *rc::gen::inRange<std::uint64_t>(0, 7));
      continue;
    }
    model.pass(*rc::gen::inRange<std::int64_t>(1, 30));
    if (kind == 0) continue;

    // The cluster was restored, or the archiver goes on in a new history after a damaged file.
    const bool is_restored = kind == 1;
    model.points.back().is_only_copy = is_restored;
    if (is_restored) model.index = *rc::gen::inRange<std::uint64_t>(1, 50);
    model.begin_history(model.histories.back().number + 1, model.histories.back().source.lineage() + (is_restored ? 1 : 0));
  }
  return model;
}

std::vector<FileName> names_of(const std::vector<History>& histories) {
  std::vector<FileName> names;
  for (const History& history : histories) {
    for (const File& file : history.bases) names.push_back(file.name);
    for (const File& file : history.logs) names.push_back(file.name);
  }
  return names;
}

std::vector<History> without(std::vector<History> histories, const std::vector<FileName>& names) {
  const auto is_named = [&names](const File& file) { return std::find(names.begin(), names.end(), file.name) != names.end(); };
  for (History& history : histories) {
    std::erase_if(history.bases, is_named);
    std::erase_if(history.logs, is_named);
  }
  std::erase_if(histories, [](const History& history) { return history.bases.empty() && history.logs.empty(); });
  return histories;
}

// It shares no code with the catalog: some sound base precedes the point, and a log file has each entry between them.
bool is_restorable(const std::vector<History>& histories, const ModelPoint& point) {
  const auto history =
      std::find_if(histories.begin(), histories.end(), [&point](const History& one) { return one.number == point.history; });
  if (history == histories.end()) return false;
  for (std::uint64_t index = point.index; index > 0; --index) {
    const auto is_base = [index](const File& file) { return file.name.index.value() == index && !file.damage; };
    const auto has_entry = [index](const File& file) { return file.name.index.value() <= index && index <= file.name.last.value(); };
    if (std::any_of(history->bases.begin(), history->bases.end(), is_base)) return true;
    if (std::none_of(history->logs.begin(), history->logs.end(), has_entry)) return false;
  }
  return false;
}

void check_needed_points(const Model& model, const std::vector<History>& left, std::int64_t retention) {
  for (const ModelPoint& point : model.points) {
    const bool is_of_another_archive = archive_of(point.history) != kOwnId;
    const bool is_needed = point.lasted_until > model.now - retention || point.is_only_copy || is_of_another_archive;
    if (is_needed) RC_ASSERT(is_restorable(left, point));
  }
}

PROPERTY("expiry keeps each point within the retention, the end of each abandoned history, and other archives") {
  property_tests::property("whatever the wall clock says", [] {
    const Model model = draw_model();
    const std::int64_t retention = *rc::gen::inRange<std::int64_t>(1, 100);
    const base::WallTime wall{model.now + *rc::gen::element<std::int64_t>(0, 1000, -1000)};
    const Inventory directory{model.histories, model.histories.back(), {wall, model.now}, base::Duration(retention)};
    const std::optional<Expiry> expiry = find_expired(directory, names_of(model.histories));
    RC_TAG(expiry.has_value());
    if (expiry) check_needed_points(model, without(model.histories, expiry->expired), retention);
  });
}

PROPERTY("after an expiry, one sound base of the newest history at most is older than the retention") {
  property_tests::property("and a second pass finds nothing", [] {
    const Model model = draw_model();
    const base::Duration retention(*rc::gen::inRange<std::int64_t>(1, 100));
    const ArchiveTime now{{model.now}, model.now};
    const std::optional<Expiry> expiry = find_expired({model.histories, model.histories.back(), now, retention}, names_of(model.histories));
    const std::vector<History> left = expiry ? without(model.histories, expiry->expired) : model.histories;
    const auto is_old = [&](const File& file) { return !file.damage && file.header.running_time() + retention.count() <= model.now; };
    RC_ASSERT(std::count_if(left.back().bases.begin(), left.back().bases.end(), is_old) <= 1);
    RC_ASSERT(!find_expired({left, left.back(), now, retention}, names_of(left)).has_value());
  });
}

PROPERTY("a copy keeps each needed point, whichever files the directory has lost") {
  property_tests::property("or has removed", [] {
    const Model model = draw_model();
    const std::int64_t retention = *rc::gen::inRange<std::int64_t>(1, 100);
    const std::vector<FileName> copied = names_of(model.histories);
    std::vector<FileName> lost = copied;
    const int kept_tenths = *rc::gen::inRange(1, 10);
    std::erase_if(lost, [kept_tenths](const FileName& /*name*/) { return *rc::gen::inRange(0, 10) < kept_tenths; });
    const std::vector<History> left = without(model.histories, lost);
    RC_PRE(!left.empty());  // RC_PRE evaluates both sides of `&&`
    RC_PRE(archive_of(left.back().number) == kOwnId);

    const Inventory directory{left, left.back(), {{model.now}, model.now}, base::Duration(retention)};
    const std::optional<Expiry> expiry = find_expired_in_copy(directory, names_of(left), copied);
    RC_TAG(expiry.has_value());
    if (expiry) check_needed_points(model, without(model.histories, expiry->expired), retention);
  });
}

TEST_CASE("a copy loses what the archiver has removed, once it has the base that replaces it") {
  Model model;
  model.begin_history(kOwnId * kHistoriesPerArchive + 1, 1);
  const FileName first = model.histories.back().bases.back().name;
  model.index = 5;
  model.add_base(false);
  const FileName second = model.histories.back().bases.back().name;
  const std::vector<History> left = without(model.histories, {first});
  const auto expired = [&left](std::int64_t now, const std::vector<FileName>& names, const std::vector<FileName>& copied) {
    const std::optional<Expiry> expiry = find_expired_in_copy({left, left.back(), {{now}, now}, base::Duration(10)}, names, copied);
    return expiry ? expiry->expired : std::vector<FileName>();
  };
  CHECK(expired(11, {second}, {second, first}) == std::vector{first});
  CHECK(expired(10, {second}, {first, second}).empty());
  CHECK(expired(11, {second}, {first}).empty());
  CHECK(expired(11, {first, second}, {first, second}).empty());
}

TEST_CASE("a base that is in doubt replaces no earlier one") {
  Model model;
  model.begin_history(kOwnId * kHistoriesPerArchive + 1, 1);
  model.index = 5;
  model.add_base(false);
  const Inventory directory{model.histories, model.histories.back(), {{99}, 99}, base::Duration(10)};
  CHECK(find_expired(directory, names_of(model.histories)).has_value());
  model.histories.back().divergences = {{base::LogIndex(6), base::LogIndex(4)}};
  CHECK_FALSE(find_expired(directory, names_of(model.histories)).has_value());
}

TEST_CASE("nothing expires with a retention of 0, or beside a file of a later release") {
  Model model;
  model.begin_history(kOwnId * kHistoriesPerArchive + 1, 1);
  for (const std::uint64_t index : {5U, 9U}) {
    model.index = index;
    model.add_base(false);
  }
  const auto expires = [&model](std::int64_t retention) {
    return find_expired({model.histories, model.histories.back(), {{99}, 99}, base::Duration(retention)}, names_of(model.histories));
  };
  CHECK(expires(10).has_value());
  CHECK_FALSE(expires(0).has_value());
  model.histories.back().bases[1].damage = base::Error{base::Code::invalid, "a later format"};
  CHECK_FALSE(expires(10).has_value());
}

}  // namespace
}  // namespace archive
