#include "core/etcd/watch/watch_service.h"

#include <algorithm>
#include <utility>

#include "core/etcd/errors.h"
#include "core/etcd/work.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

rpc::StreamReceiver* WatchService::open(rpc::StreamCall& call) {
  std::optional<ErrorId> refused = context_.is_learner ? ErrorId::not_supported_for_learner : node::check_gates(context_, call);
  if (!refused) refused = context_.refused_by_standby(true);
  if (refused) {
    call.finish(to_status(*refused));
    return nullptr;
  }
  const std::uint64_t number = ++opened_;
  WatchStreamOwner& owner = *this;
  return streams_.emplace(number, std::make_unique<WatchStream>(context_, hub_, led_, call, number, owner)).first->second.get();
}

std::vector<LaggingStream> WatchService::lagging(std::size_t streams_max) const {
  constexpr std::size_t kWatchersSeenMax = 100;  // per stream
  constexpr std::size_t kFoundMax = 100;
  std::vector<LaggingStream> found;
  io::Slice slice = io::Slice::of_the_rest(context_.loop.budget());
  for (auto one = streams_.begin(); one != streams_.end() && found.size() < kFoundMax && slice.take(work::kWatcherSeen); ++one) {
    if (std::optional<LaggingStream> lag = one->second->lag(kWatchersSeenMax, slice)) found.push_back(std::move(*lag));
  }
  std::stable_sort(found.begin(), found.end(), [](const LaggingStream& a, const LaggingStream& b) { return a.revisions > b.revisions; });
  if (found.size() > streams_max) found.resize(streams_max);
  return found;
}

}  // namespace etcd
