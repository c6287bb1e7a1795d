// Property: after any additions, removals and changes of listening, a key finds exactly the watchers whose ranges contain it.
// Method: few keys, so that ranges overlap and share ends; the result is compared with testing each watcher directly.
#include "core/etcd/watch/watch_index.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "core/base/hash.h"

namespace etcd {
namespace {

class NoSink final : public WatchSink {
 public:
  bool has_room() const override { return true; }
  void send_events(const Watcher&, mvcc::Revision, const EventBatch&) override {}
  void keep_behind(Watcher&) override {}
  void send_compacted(const Watcher&, mvcc::Revision) override {}
};

bool has(const mvcc::KeyRange& range, std::string_view key) {
  if (range.is_single()) return range.key == key;
  return range.key <= key && !range.ends_before(key);
}

template <typename Visit>
void visit_all(WatchIndex& index, Listening to, std::string_view key, const Visit& visit) {
  io::Budget budget;
  io::Slice slice = io::Slice::unlimited(budget);
  WatchSearch search;
  REQUIRE(index.visit(search, to, key, slice, visit));
}

}  // namespace

TEST_CASE("a key finds the watchers of its ranges and no others") {
  const std::vector<std::string> keys = {"a", "aa", "ab", "b", "ba", "c", "d", std::string("d\0", 2)};
  NoSink sink;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    std::uint64_t draws = 0;
    const auto below = [&](std::uint64_t bound) { return base::mix64(seed, ++draws) % bound; };
    WatchIndex index;
    std::vector<std::unique_ptr<Watcher>> watchers;
    std::map<const Watcher*, Listening> listening;
    for (int step = 0; step < 300; ++step) {
      if (watchers.empty() || below(5) < 3) {
        const std::string& key = keys[below(keys.size())];
        const std::uint64_t kind = below(3);
        std::string end = kind == 0 ? "" : kind == 1 ? std::string(mvcc::kOpenEnd) : keys[below(keys.size())];
        if (kind == 2 && end <= key) end = key + "x";
        watchers.push_back(std::make_unique<Watcher>(sink, step, key, end));
        index.add(*watchers.back());
      } else {
        const auto gone = watchers.begin() + static_cast<std::ptrdiff_t>(below(watchers.size()));
        index.remove(**gone);
        listening.erase(gone->get());
        watchers.erase(gone);
      }
      if (!watchers.empty()) {
        Watcher& changed = *watchers[below(watchers.size())];
        WatchIndex::ignore(changed);
        listening.erase(&changed);
        if (below(4) > 0) {
          const Listening to = below(2) == 0 ? Listening::to_changes : Listening::to_history;
          WatchIndex::listen(changed, to);
          listening.emplace(&changed, to);
        }
      }
      const std::string& key = keys[below(keys.size())];
      const auto has_key = [&key](const auto& watcher) { return has(watcher->range(), key); };
      REQUIRE_EQ(index.is_watched(key), std::any_of(watchers.begin(), watchers.end(), has_key));
      for (const Listening to : {Listening::to_changes, Listening::to_history}) {
        std::multiset<std::int64_t> found;
        std::multiset<std::int64_t> expected;
        visit_all(index, to, key, [&](Watcher& watcher) { found.insert(watcher.id); });
        for (const auto& watcher : watchers) {
          const auto state = listening.find(watcher.get());
          if (state != listening.end() && state->second == to && has(watcher->range(), key)) expected.insert(watcher->id);
        }
        REQUIRE_EQ(found, expected);
      }
    }
    for (const auto& watcher : watchers) index.remove(*watcher);
    CHECK(index.is_empty());
  }
}

// A watcher that listens throughout is found once, one that never listens is not found, and none is found twice.
TEST_CASE("a search goes on over many turns while watchers come, go and change") {
  const std::vector<std::string> ends = {"", "n", "o", "z", std::string(mvcc::kOpenEnd)};
  const std::vector<std::string> begins = {"a", "b", "m"};
  NoSink sink;
  int slices = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    std::uint64_t draws = 0;
    const auto below = [&](std::uint64_t bound) { return base::mix64(seed, ++draws) % bound; };
    WatchIndex index;
    std::map<std::int64_t, std::unique_ptr<Watcher>> watchers;
    std::int64_t next_id = 0;
    const auto come = [&] {
      auto watcher = std::make_unique<Watcher>(sink, next_id, begins[below(begins.size())], ends[below(ends.size())]);
      index.add(*watcher);
      WatchIndex::listen(*watcher, Listening::to_changes);
      watchers.emplace(next_id++, std::move(watcher));
    };
    for (int i = 0; i < 30; ++i) come();
    std::set<std::int64_t> steady;
    for (const auto& [id, watcher] : watchers) {
      if (has(watcher->range(), "m")) steady.insert(id);
    }
    std::multiset<std::int64_t> found;
    io::Budget budget;
    WatchSearch search;
    for (bool is_over = false; !is_over; ++slices) {
      io::Slice slice(budget, 1 + below(4));
      is_over = index.visit(search, Listening::to_changes, "m", slice, [&](Watcher& watcher) { found.insert(watcher.id); });
      for (std::uint64_t i = below(3); i > 0 && !watchers.empty(); --i) {
        const auto one = std::next(watchers.begin(), static_cast<std::ptrdiff_t>(below(watchers.size())));
        if (!is_over) steady.erase(one->first);
        WatchIndex::ignore(*one->second);
        if (below(2) == 0) continue;
        index.remove(*one->second);
        watchers.erase(one);
      }
      if (below(3) == 0) come();
    }
    for (const std::int64_t id : steady) CHECK_EQ(found.count(id), 1);
    for (const std::int64_t id : found) CHECK_EQ(found.count(id), 1);
    // An abandoned search leaves every watcher in its list.
    const auto all_found = [&] {
      std::multiset<std::int64_t> all;
      visit_all(index, Listening::to_changes, "m", [&](Watcher& watcher) { all.insert(watcher.id); });
      return all;
    };
    const std::multiset<std::int64_t> before = all_found();
    io::Slice slice(budget, 1);
    index.visit(search, Listening::to_changes, "m", slice, [](Watcher&) {});
    search.stop();
    CHECK_EQ(all_found(), before);
    for (const auto& one : watchers) index.remove(*one.second);
    CHECK(index.is_empty());
  }
  CHECK_GT(slices, 300);
}

TEST_CASE("the order of ranges does not depend on insertion order, and watchers of one range keep theirs") {
  NoSink sink;
  const auto order_of = [&sink](const std::vector<std::pair<std::string, std::string>>& ranges) {
    WatchIndex index;
    std::vector<std::unique_ptr<Watcher>> watchers;
    for (const auto& range : ranges) {
      watchers.push_back(std::make_unique<Watcher>(sink, 0, range.first, range.second));
      index.add(*watchers.back());
      WatchIndex::listen(*watchers.back(), Listening::to_changes);
    }
    std::string out;
    visit_all(index, Listening::to_changes, "m", [&](Watcher& watcher) { out += watcher.key + "-" + watcher.end + " "; });
    for (const auto& watcher : watchers) index.remove(*watcher);
    return out;
  };
  CHECK_EQ(order_of({{"a", "z"}, {"m", ""}, {"b", "n"}, {"a", "n"}, {"n", "z"}}), "m- a-n a-z b-n ");
  CHECK_EQ(order_of({{"n", "z"}, {"b", "n"}, {"a", "z"}, {"a", "n"}, {"m", ""}}), "m- a-n a-z b-n ");
}

}  // namespace etcd
