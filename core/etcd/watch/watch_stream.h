// core/etcd/watch/watch_stream.h: one stream of the Watch service, with the watchers that its client has created (behaviour reference §4).
//
// The stream answers the client's requests in order, and the hub sends the events. Responses are never interleaved, so the fragments of one
// response are adjacent.
//
// A stream may have any number of watchers, so work on all of them, such as closing the stream, may take several turns. So may a burst of
// requests: each turn serves at least one, and more while its budget lasts.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/api/watch.pb.h"
#include "core/base/intrusive_list.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/request/token_wait.h"
#include "core/etcd/watch/lagging_stream.h"
#include "core/etcd/watch/watch_hub.h"
#include "core/etcd/watch/watcher.h"
#include "core/node/request/led_streams.h"
#include "io/clock.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

class WatchStreamOwner {
 public:
  virtual void on_over(std::uint64_t number) = 0;  // the stream may be destroyed within this

 protected:
  ~WatchStreamOwner() = default;
};

class WatchStream final : public rpc::StreamReceiver,
                          private WatchSink,
                          private node::LedStream,
                          private node::Sliced,
                          private TokenWaitListener {
 public:
  // `number` is unique among this member's streams.
  WatchStream(ServiceContext& context, WatchHub& hub, node::LedStreams& led, rpc::StreamCall& call, std::uint64_t number,
              WatchStreamOwner& owner);
  ~WatchStream();

  // Inspects up to `watchers_max` watchers, within the slice's budget. Returns nullopt if they are all up to date.
  std::optional<LaggingStream> lag(std::size_t watchers_max, io::Slice& slice) const;

 private:
  // rpc::StreamReceiver
  void on_message(std::string_view message) override;
  void on_half_close() override {}  // a client that has stopped sending may still receive
  void on_room() override;
  void on_cancelled() override { end(); }
  // WatchSink
  bool has_room() const override;
  void send_events(const Watcher& watcher, mvcc::Revision at, const EventBatch& events) override;
  void keep_behind(Watcher& watcher) override;
  void send_compacted(const Watcher& watcher, mvcc::Revision compacted) override;

  void on_no_leader() override;
  void on_timer();
  void on_token_settled() override { want_slice(); }
  void on_token_undecided(ErrorId why) override { finish(why); }
  void run_slice() override;
  void want_slice();
  void arm();

  bool serve(std::string_view message);  // false: that was the end of the stream
  void serve_some();
  void create(const etcdserverpb::WatchCreateRequest& request);
  Refusal may_watch(std::string_view key, std::string_view end);
  void refuse(std::string_view reason);
  void cancel(std::int64_t id);
  void send_progress();
  void notify_some();  // sends progress notifications to idle watchers that asked for them
  void remove_some();
  void remove(std::map<std::int64_t, std::unique_ptr<Watcher>>::iterator at);
  std::int64_t free_id();
  void send(mvcc::Revision at, const WatchWords& words);
  void send(const WatchWords& words) { send(context_.machine.header().revision, words); }
  void finish(ErrorId id);
  void end();

  ServiceContext& context_;
  WatchHub& hub_;
  rpc::StreamCall* call_;  // null: the stream has ended
  const std::uint64_t number_;
  WatchStreamOwner& owner_;
  std::map<std::int64_t, std::unique_ptr<Watcher>> watchers_;  // by ID; dead watchers keep theirs
  base::IntrusiveList<WatchTurn> behind_;                      // those that found the stream full
  std::multiset<std::int64_t> starts_;                         // start revisions that were in the future
  std::optional<std::int64_t> notify_from_;                    // the next ID that notify_some() visits
  bool is_progress_wanted_ = false;                            // by a watcher visited so far
  bool is_progress_owed_ = false;                              // a progress request is not answered yet
  std::int64_t next_id_ = 0;
  std::deque<std::string> requests_;    // queued for a later turn; receiving is paused until then
  TokenWait token_wait_;                // no request is served while it waits
  base::Instant served_at_;             // the last turn that served a request
  etcdserverpb::WatchRequest request_;  // reused
  std::string head_;                    // reused
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
