// core/etcd/standby/change_stream.h: watches all keys of the source, and proposes their changes with the same revisions.
//
// One step is in flight at a time, and the next one takes all that has arrived meanwhile.
//
// The watch starts at the standby's published revision, not after it. That shows whether the source has the same history. It also fails if
// the source has compacted at the next revision, which may have removed that revision's deletions (ReleaseBugs).
#pragma once

#include <deque>
#include <string>

#include "core/etcd/standby/session.h"
#include "core/etcd/standby/shared_history.h"

namespace etcd::inline lockstep_internal {

class ChangeStream {
 public:
  struct Options {
    bool wants_fragments = false;
    bool may_drop_deletions = false;  // ReleaseBugs::drops_compacted_deletions
  };

  // `on_gap` is called if the source no longer has the next revision. Each of the three callbacks must end the session.
  ChangeStream(Session& session, Connection& source, Options options, Then on_gap, OnOtherHistory on_other_history,
               Connection::OnStatus on_error);

  // Calls `then` once the standby has this revision, which may be now. One wait at a time.
  void wait_for(std::int64_t revision, Then then);
  // Whether the watch has delivered a revision that the standby has, or a later one, without showing another history.
  bool has_passed_overlap() const { return has_passed_overlap_; }

 private:
  void on_response(std::string_view response);
  void propose_next();
  bool may_lack_deletions() const;
  void check_compaction();
  bool check_overlap();
  // Each adds to the step, or ends the session.
  void read_field(standby::Step& step);
  void add_event(std::string_view bytes, standby::Step& step);
  void end_response(standby::Step& step);

  Session& session_;
  Connection& source_;
  const Options options_;
  const Then on_gap_;
  const OnOtherHistory on_other_history_;
  Connection::Stream watch_;
  std::deque<std::string> responses_;
  std::size_t buffered_bytes_ = 0;
  std::size_t offset_ = 0;              // in the first response, which is read field by field since it may be large
  std::string other_fields_;            // all fields of that response but its events
  bool is_compaction_checked_ = false;  // for that response
  const std::int64_t first_revision_;   // the standby has it already
  std::string overlap_;                 // the last record of that revision, until it is checked
  std::int64_t main_;                   // the main revision of the last event
  std::int64_t sub_ = 0;
  bool has_passed_overlap_ = false;
  std::size_t step_bytes_ = 0;
  bool is_proposing_ = false;
  std::int64_t awaited_ = 0;
  Then on_reached_;
};

}  // namespace etcd
