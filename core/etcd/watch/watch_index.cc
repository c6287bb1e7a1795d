#include "core/etcd/watch/watch_index.h"

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

WatchIndex::~WatchIndex() {
  ASSERT(is_empty());  // or watchers would point to nodes that are gone
}

void WatchIndex::add(Watcher& watcher) {
  ASSERT(watcher.node == nullptr);
  watcher.node = &ranges_.acquire(watcher.key, watcher.end);
}

void WatchIndex::remove(Watcher& watcher) {
  ASSERT(watcher.node != nullptr);
  ignore(watcher);
  ranges_.release(*std::exchange(watcher.node, nullptr));
}

}  // namespace etcd
