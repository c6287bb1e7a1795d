// core/etcd/watch/watch_stream.h: one stream of the Watch service, with the watchers that its client has made on it (behaviour reference §4).
//
// It answers what the client asks at once and in order; events come from the hub. A response leaves whole before the next one, so pieces of
// a fragmented one lie together.
//
// A stream may have any number of watchers. What concerns all of them, such as its end, takes as many turns as it needs. So do requests that come in
// their thousands: one is served in any turn, and more while the turn has time for them.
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
#include "core/etcd/request/led_streams.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/request/token_wait.h"
#include "core/etcd/watch/lagging_stream.h"
#include "core/etcd/watch/watch_hub.h"
#include "core/etcd/watch/watcher.h"
#include "io/clock.h"
#include "io/slice.h"

namespace etcd {

class WatchStreamOwner {
 public:
  virtual void on_over(std::uint64_t number) = 0;  // the stream may be destroyed within this

 protected:
  ~WatchStreamOwner() = default;
};

class WatchStream final : public rpc::StreamReceiver,
                          private WatchSink,
                          private LedStream,
                          private Sliced,
                          private io::Timer,
                          private TokenWaitListener {
 public:
  // `number` tells the streams of a member apart.
  WatchStream(ServiceContext& context, WatchHub& hub, LedStreams& led, rpc::StreamCall& call, std::uint64_t number,
              WatchStreamOwner& owner);
  ~WatchStream();

  // Of its first `watchers_max` watchers, and no more than the slice has time for. Nothing: they know everything.
  std::optional<LaggingStream> lag(std::size_t watchers_max, io::Slice& slice) const;

 private:
  // rpc::StreamReceiver
  void on_message(std::string_view message) override;
  void on_half_close() override {}  // it goes on; what cannot send any more may well listen
  void on_room() override;
  void on_cancelled() override { end(); }
  // WatchSink
  bool has_room() const override;
  void send_events(const Watcher& watcher, mvcc::Revision at, const EventBatch& events) override;
  void keep_behind(Watcher& watcher) override;
  void send_compacted(const Watcher& watcher, mvcc::Revision compacted) override;

  void on_no_leader() override;
  void on_timer() override;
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
  void tell_progress();
  void notify_some();  // who wants progress and has heard nothing?
  void remove_some();
  void remove(std::map<std::int64_t, std::unique_ptr<Watcher>>::iterator at);
  std::int64_t free_id();
  void send(mvcc::Revision at, const WatchWords& words);
  void send(const WatchWords& words) { send(context_.machine.header().revision, words); }
  void finish(ErrorId id);
  void end();

  ServiceContext& context_;
  WatchHub& hub_;
  rpc::StreamCall* call_;  // null: it is over
  const std::uint64_t number_;
  WatchStreamOwner& owner_;
  std::map<std::int64_t, std::unique_ptr<Watcher>> watchers_;  // by id; the dead ones keep theirs
  base::IntrusiveList<WatchTurn> behind_;                      // of them, those for whom there was no room
  std::multiset<std::int64_t> starts_;                         // of those that began in the future
  std::optional<std::int64_t> notify_from_;                    // from this id on they are still to be looked at
  bool is_progress_wanted_ = false;                            // by one of those that were
  bool is_progress_owed_ = false;                              // the client has asked how far it is, and was not answered yet
  std::int64_t next_id_ = 0;
  std::deque<std::string> requests_;    // that wait for a later turn; nothing more is received until then
  TokenWait token_wait_;                // until it is over no request is served
  base::Instant served_at_;             // the turn that served one last
  etcdserverpb::WatchRequest request_;  // reused
  std::string head_;                    // likewise
};

}  // namespace etcd
