// sim/etcd/watch/watch_waits.h: what the client of one watch stream is waiting for, and since when.
//
// It waits for the responses to its requests, for the events of committed revisions, and for periodic progress notifications. No wait
// counts while the client does not read, or while other events arrive, because a response may rightly queue behind those.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/api/watch.pb.h"
#include "core/base/time.h"
#include "sim/etcd/watch/watch_oracle.h"
#include "sim/etcd/watch/watch_stream.h"
#include "sim/oracles/client_wait.h"

namespace sim::etcd::inline lockstep_internal {

class WatchWaits {
 public:
  // `notify_interval` is the members' interval of progress notifications. Both references outlive this object.
  WatchWaits(const WatchOracle& oracle, const WatchStream& stream, base::Duration notify_interval)
      : oracle_(oracle), stream_(stream), notify_interval_(notify_interval) {}

  void on_request(const etcdserverpb::WatchRequest& request, base::Duration now);
  void on_response(const etcdserverpb::WatchResponse& response, base::Duration now);
  // The client does not read until then.
  void pause_until(base::Duration time);

  // Returns the waits that have not ended, without their client and member.
  std::vector<ClientWait> open_waits(base::Duration now) const;

 private:
  struct Watch {
    base::Duration heard_at{};  // of its last response
    std::optional<base::Duration> cancel_sent_at;
  };

  bool is_idle(base::Duration now) const;
  base::Duration changed_at() const { return oracle_.committed_at(oracle_.log().revision()); }

  const WatchOracle& oracle_;
  const WatchStream& stream_;
  const base::Duration notify_interval_;
  std::deque<base::Duration> creates_sent_at_;      // of those without a response
  std::map<std::int64_t, Watch> watches_;           // by ID, including compacted ones that the client has not cancelled
  std::optional<base::Duration> progress_sent_at_;  // of a request that the member must not drop
  base::Duration blocked_until_{};                  // the last events, or the end of the client's pause
};

}  // namespace sim::etcd
