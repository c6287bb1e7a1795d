// core/etcd/watch/watch_index.h: an index that finds the watchers of a key.
//
// Watchers of the same range share a node of an interval tree (core/node/range_index.h). The order in which watchers are visited depends
// only on their ranges and on the order in which they were added.
//
// Finding a range takes microseconds, so a watcher stays in its node for its whole life. Lists within the node record whether it receives
// live changes, history or nothing, and it moves between them in constant time.
//
// A key may have 100 000 watchers. A WatchSearch visits them over several turns, while watchers are added and removed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/intrusive_list.h"
#include "core/etcd/watch/watcher.h"
#include "core/etcd/work.h"
#include "core/node/range_index.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

// The number of concurrent history scans, so that a watcher slightly behind does not wait for one that starts a million revisions back.
inline constexpr std::size_t kWalksMax = 4;

// Which events a watcher is listening for.
enum class Listening : std::uint8_t {
  to_changes,  // live changes
  to_history,  // the first history scan; the other scans have the following values
};
constexpr Listening to_walk(std::size_t walk) { return static_cast<Listening>(static_cast<std::size_t>(Listening::to_history) + walk); }

struct WatchRangeNode : node::RangeNode<WatchRangeNode> {
  std::array<base::IntrusiveList<WatchPlace>, 1 + kWalksMax> watchers;  // the listening ones, indexed by Listening

  base::IntrusiveList<WatchPlace>& that_listen(Listening to) { return watchers[static_cast<std::size_t>(to)]; }
};

// The position of a search for the watchers of a key.
class WatchSearch {
 public:
  WatchSearch() = default;
  ~WatchSearch() { stop(); }
  WatchSearch(const WatchSearch&) = delete;
  WatchSearch& operator=(const WatchSearch&) = delete;

  // Resets the search. The remaining watchers are not visited.
  void stop() {
    if (!left_.is_empty()) node_->that_listen(to_).take_all(left_);
    node_ = nullptr;
    place_ = Place::before_all;
  }

 private:
  friend class WatchIndex;
  enum class Place : std::uint8_t { before_all, at_single, at_range };

  void enter(WatchRangeNode& node, Listening to) {
    place_ = node.end.empty() ? Place::at_single : Place::at_range;
    node_ = &node;
    to_ = to;
    left_.take_all(node.that_listen(to));
  }
  // Remembers the range by value, because its node may be gone on a later turn.
  void note_range() {
    key_ = node_->key;
    end_ = node_->end;
  }

  Place place_ = Place::before_all;
  Listening to_ = Listening::to_changes;
  std::string key_;                       // of the range where the last turn has ended
  std::string end_;                       // the end of that range
  WatchRangeNode* node_ = nullptr;        // the node of the watchers in `left_`; may dangle if that is empty
  base::IntrusiveList<WatchPlace> left_;  // its watchers that are not visited yet
};

class WatchIndex {
 public:
  WatchIndex() = default;
  ~WatchIndex();
  WatchIndex(const WatchIndex&) = delete;
  WatchIndex& operator=(const WatchIndex&) = delete;

  // Requires: it is in no index. It does not listen yet.
  void add(Watcher& watcher);
  // Requires: it is in this one.
  void remove(Watcher& watcher);
  bool is_empty() const { return ranges_.is_empty(); }

  // Requires: it is in this index, and does not listen.
  static void listen(Watcher& watcher, Listening to) { watcher.node->watchers[static_cast<std::size_t>(to)].push_back(watcher); }
  // The watcher stops listening.
  static void ignore(Watcher& watcher) { watcher.WatchPlace::unlink(); }

  // Whether any range contains the key, even if none of its watchers is listening.
  bool is_watched(std::string_view key) const { return ranges_.contains(key); }

  // Calls visit(watcher) for each watcher of the key that has been listening since the search began. Watchers added meanwhile may be
  // visited too. `visit` must not add, remove or change watchers. Returns false if the slice is spent, and the search continues on a later
  // turn. Returns true when it is complete, and resets `search`.
  template <typename Visit>
  bool visit(WatchSearch& search, Listening to, std::string_view key, io::Slice& slice, const Visit& visit) {
    if (!visit_left(search, slice, visit)) return false;
    if (search.place_ == WatchSearch::Place::before_all) {
      if (WatchRangeNode* const single = ranges_.single(key)) {
        search.enter(*single, to);
        if (!visit_left(search, slice, visit)) return false;
      }
    }
    // It skips the ranges up to the one where the search was at the start of this turn.
    std::optional<node::RangeBounds> after;
    if (search.place_ == WatchSearch::Place::at_range) after.emplace(search.key_, search.end_);
    const auto visit_range = [&](WatchRangeNode& range) {
      if (range.that_listen(to).is_empty()) return true;
      search.enter(range, to);
      return visit_left(search, slice, visit);
    };
    if (!ranges_.visit_ranges(key, after, visit_range)) return false;
    search.stop();
    return true;
  }

 private:
  template <typename Visit>
  static bool visit_left(WatchSearch& search, io::Slice& slice, const Visit& visit) {
    while (!search.left_.is_empty()) {
      if (!slice.take(work::kWatcherSeen)) {
        search.note_range();
        return false;
      }
      WatchPlace& place = search.left_.pop_front();
      search.node_->that_listen(search.to_).push_back(place);
      visit(static_cast<Watcher&>(place));
    }
    return true;
  }

  node::RangeIndex<WatchRangeNode> ranges_;
};

}  // namespace etcd
