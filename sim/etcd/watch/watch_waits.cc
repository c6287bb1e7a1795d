#include "sim/etcd/watch/watch_waits.h"

#include <algorithm>
#include <string_view>

#include "sim/oracles/steady_progress_oracle.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// A watcher that has had nothing to receive for this long has caught up, unless its member was hindered.
constexpr base::Duration kCaughtUpAfter = SteadyProgressOracle::kStallMax;

}  // namespace

void WatchWaits::on_request(const etcdserverpb::WatchRequest& request, base::Duration now) {
  if (request.has_create_request()) creates_sent_at_.push_back(now);
  if (request.has_progress_request() && !progress_sent_at_ && is_idle(now)) progress_sent_at_ = now;
  const auto cancelled = request.has_cancel_request() ? watches_.find(request.cancel_request().watch_id()) : watches_.end();
  if (cancelled != watches_.end() && !cancelled->second.cancel_sent_at) cancelled->second.cancel_sent_at = now;
}

void WatchWaits::on_response(const etcdserverpb::WatchResponse& response, base::Duration now) {
  if (!response.events().empty()) blocked_until_ = std::max(blocked_until_, now);
  if (response.created() && !creates_sent_at_.empty()) creates_sent_at_.pop_front();
  if (response.watch_id() == -1) {
    if (!response.created()) progress_sent_at_.reset();
  } else if (response.canceled() && response.compact_revision() == 0) {
    watches_.erase(response.watch_id());
  } else {
    watches_[response.watch_id()].heard_at = now;
  }
}

void WatchWaits::pause_until(base::Duration time) { blocked_until_ = std::max(blocked_until_, time); }

// A member drops a progress request unless the stream has watchers, and all of them have caught up (docs/etcd/watch.md).
bool WatchWaits::is_idle(base::Duration now) const {
  const base::Duration since = now - kCaughtUpAfter;
  const auto has_caught_up = [&](const auto& one) {
    const Watched* const watched = stream_.watched(one.first);
    return watched != nullptr && !one.second.cancel_sent_at && watched->asked().start_revision() <= oracle_.log().revision() &&
           one.second.heard_at <= since;
  };
  return creates_sent_at_.empty() && std::max(blocked_until_, changed_at()) <= since && !watches_.empty() &&
         std::ranges::all_of(watches_, has_caught_up);
}

std::vector<ClientWait> WatchWaits::open_waits(base::Duration now) const {
  std::vector<ClientWait> waits;
  const auto add = [&](std::string_view what, base::Duration since, base::Duration allowance = {}) {
    const base::Duration waited = now - std::max(since, blocked_until_);
    if (waited > base::Duration()) waits.push_back({.what = what, .waited = waited, .survives_election = true, .allowance = allowance});
  };
  if (!creates_sent_at_.empty()) add("the creation of a watcher", creates_sent_at_.front());
  // A change that is applied just before the request arrives may make a watcher lag again.
  if (progress_sent_at_ && std::max(blocked_until_, changed_at()) < *progress_sent_at_) {
    waits.push_back({.what = "the response to a progress request",
                     .waited = now - *progress_sent_at_,
                     .lead_time = kCaughtUpAfter,
                     .may_be_dropped = true});
  }
  for (const auto& [id, watch] : watches_) {
    const Watched* const watched = stream_.watched(id);
    if (watch.cancel_sent_at) {
      add("the cancellation of a watcher", *watch.cancel_sent_at);
    } else if (watched == nullptr) {
      continue;
    } else if (const std::optional<std::int64_t> revision = watched->untold(oracle_.log().revision())) {
      add("a watch event", std::max(oracle_.committed_at(*revision), watch.heard_at));
    } else if (watched->asked().progress_notify() && watched->asked().start_revision() <= oracle_.log().revision()) {
      // The first tick after an event sends nothing, and each tick may be a tenth late. A tick also skips a watcher that lags.
      add("a progress notification", std::max(watch.heard_at, changed_at()), notify_interval_ * 22 / 10);
    }
  }
  return waits;
}

}  // namespace sim::etcd
