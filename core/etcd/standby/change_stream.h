// core/etcd/standby/change_stream.h: watches all keys of the source, and proposes their changes with the same revisions.
//
// One step is in flight at a time, and the next one takes all that has arrived meanwhile.
#pragma once

#include <deque>
#include <string>

#include "core/etcd/standby/session.h"

namespace etcd {

inline constexpr std::string_view kWatchPath = "/etcdserverpb.Watch/Watch";

class ChangeStream {
 public:
  // `on_gap` is called if the source no longer has the next revision. It and `on_error` must end the session.
  ChangeStream(Session& session, Connection& source, bool wants_fragments, Then on_gap, Connection::OnStatus on_error);

  // Calls `then` once the standby has this revision, which may be now. One wait at a time.
  void wait_for(std::int64_t revision, Then then);

 private:
  void on_response(std::string_view response);
  void propose_next();
  // Each adds to the step, or ends the session.
  void read_field(standby::Step& step);
  void add_event(std::string_view bytes, standby::Step& step);
  void end_response(standby::Step& step);

  Session& session_;
  Connection& source_;
  const Then on_gap_;
  Connection::Stream watch_;
  std::deque<std::string> responses_;
  std::size_t buffered_bytes_ = 0;
  std::size_t offset_ = 0;    // in the first response, which is read field by field since it may be large
  std::string other_fields_;  // of that response: all but its events
  std::int64_t main_;         // of the last event
  std::int64_t sub_ = 0;
  std::size_t step_bytes_ = 0;
  bool is_proposing_ = false;
  std::int64_t awaited_ = 0;
  Then on_reached_;
};

}  // namespace etcd
