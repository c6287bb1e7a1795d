// core/service/request/live_query.h: live queries. Streams with the same method, request and caller share one, so its handler runs once for all.
//
// A running stream is in one of its query's lists, or is blocked until its client has read its messages:
//
//   joining -> due -> current -> due -> ...      due -> blocked -> joining
//
// joining   It needs a run of the handler that begins later, because it is new or has missed responses.
// due       It has yet to get the result of the last run. The query does not run again before all have, so no stream goes back.
// current   It has the query's last response, and is due again when a run gives another one.
//
// Only hashes of the responses are kept, so an idle stream costs the same for any size of response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "core/base/hash.h"
#include "core/base/intrusive_list.h"
#include "core/node/pool.h"
#include "core/service/request/stream.h"

namespace service::inline lockstep_internal {

class LiveQuery;
using LiveQueryKey = std::tuple<std::size_t, std::string, std::string>;  // the method, the caller and the request
using LiveQueries = std::map<LiveQueryKey, LiveQuery>;

class LiveStream final : public Stream, public base::ListNode<LiveStream> {
 public:
  LiveStream(CallContext& context, LiveQueries& queries, node::Pool<LiveStream>& pool) : Stream(context), queries_(queries), pool_(pool) {}

  // Sends the response, unless it equals the last one. Returns false if the stream is blocked, and will join again.
  bool offer(const rpc::SharedBytes& response, const base::Hash128& hash);

 private:
  void on_running() override;
  void on_ended() override;
  void on_room() override;

  LiveQueries& queries_;
  node::Pool<LiveStream>& pool_;
  LiveQuery* query_ = nullptr;  // null until it runs
  std::optional<base::Hash128> sent_;
};

class LiveQuery final : private node::Sliced, private Waiter {
 public:
  // Returns the query with this key, and counts one more stream for it. A new one is charged to `connection`.
  static LiveQuery& acquire(CallContext& context, LiveQueries& queries, LiveQueryKey key, std::uint64_t connection);
  // The query is erased after its last stream.
  void release();
  void join(LiveStream& stream);

  // Only acquire() may call this constructor.
  LiveQuery(CallContext& context, LiveQueries& queries, std::uint64_t connection)
      : context_(context), queries_(queries), connection_(connection) {}
  ~LiveQuery() override { context_.waiters.leave(*this); }

 private:
  void on_woken() override { schedule_run(); }
  void run_slice() override;
  std::uint64_t connection() const override { return connection_; }
  void schedule_run();
  void run_handler();

  CallContext& context_;
  LiveQueries& queries_;
  LiveQueries::iterator self_;
  const std::uint64_t connection_;
  std::size_t stream_count_ = 0;
  RowFetch fetch_{context_.limits, [this] { schedule_run(); }};
  bool must_run_ = false;
  bool is_waiting_ = false;  // the handler, so the streams that are due get only their headers
  bool is_in_slice_ = false;
  base::IntrusiveList<LiveStream> joining_;
  base::IntrusiveList<LiveStream> due_;
  base::IntrusiveList<LiveStream> current_;
  std::optional<base::Hash128> hash_;  // the hash of the response that all current streams have
  // While streams wait to send the result, these fields hold the response, or null and the error.
  rpc::SharedBytes response_;
  rpc::Status error_;
};

}  // namespace service
