#include "core/etcd/standby/change_stream.h"

#include <utility>

#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {
namespace {
constexpr const char* kMalformedWatch = "the source sent a malformed watch response";
}

ChangeStream::ChangeStream(Session& session, Connection& source, Options options, Then on_gap, OnOtherHistory on_other_history,
                           Connection::OnStatus on_error)
    : session_(session),
      source_(source),
      options_(options),
      on_gap_(std::move(on_gap)),
      on_other_history_(std::move(on_other_history)),
      first_revision_(session.state().revision()),
      main_(first_revision_) {
  ASSERT(!session.state().report().is_loading());  // the watch could not continue the staged rows of a snapshot
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(std::string(1, '\0'));
  create.set_range_end(create.key());
  create.set_start_revision(first_revision_);
  create.set_fragment(options.wants_fragments);
  watch_.on_data = [this](std::string_view response) { on_response(response); };
  watch_.on_end = std::move(on_error);
  source_.open(watch_, kWatchPath, request);
}

void ChangeStream::wait_for(std::int64_t revision, Then then) {
  if (session_.state().revision() >= revision) return then();
  ASSERT(!on_reached_);
  awaited_ = revision;
  on_reached_ = std::move(then);
}

void ChangeStream::on_response(std::string_view response) {
  session_.context.loop.budget().pay(io::Work::kilobyte, response.size() / 1024);
  responses_.emplace_back(response);
  buffered_bytes_ += response.size();
  if (buffered_bytes_ > session_.limits().buffered_bytes) source_.pause(watch_, true);
  if (!std::exchange(is_proposing_, true)) session_.after({}, [this] { propose_next(); });
}

void ChangeStream::propose_next() {
  if (on_reached_) wait_for(awaited_, std::exchange(on_reached_, nullptr));
  is_proposing_ = !responses_.empty();
  if (!is_proposing_) return;
  if (may_lack_deletions()) return check_compaction();
  const StandbyLimits& limits = session_.limits();
  const io::Slice slice = io::Slice::beside_others(session_.context.loop.budget());
  standby::Step step;
  step_bytes_ = 0;
  while (!responses_.empty() && !session_.is_over() && !slice.is_over() && !may_lack_deletions()) {
    session_.context.loop.budget().pay(io::Work::operation);
    const bool is_full = std::cmp_greater_equal(step.rows_size(), limits.step_items) || step_bytes_ >= limits.step_bytes;
    if (offset_ == responses_.front().size()) end_response(step);
    else if (is_full) break;
    else read_field(step);
  }
  if (buffered_bytes_ <= limits.buffered_bytes) source_.pause(watch_, false);
  if (step.publish() <= session_.state().revision()) step.clear_publish();
  if (step.rows_size() == 0 && step.publish() == 0) return session_.after({}, [this] { propose_next(); });
  session_.propose(std::move(step), [this] { propose_next(); });
}

// A watcher that lags gets its responses from the source's store. A compaction may then lie exactly at the first revision of one.
bool ChangeStream::may_lack_deletions() const {
  return options_.may_drop_deletions && offset_ == 0 && !is_compaction_checked_ &&
         header_of_response(responses_.front()).revision() > main_ + 1;
}

// The response is complete if the source can still read the revision before it.
void ChangeStream::check_compaction() {
  etcdserverpb::RangeRequest read = empty_read();
  read.set_serializable(true);
  read.set_revision(main_);
  source_.call_raw(kRangePath, read, [this](const rpc::Status& status, std::string& /*response*/) {
    if (is_error(status, ErrorId::compacted)) return on_gap_();
    if (status.code != rpc::StatusCode::ok) return watch_.on_end(status);
    is_compaction_checked_ = true;
    session_.after({}, [this] { propose_next(); });
  });
}

// Returns false if the session has ended.
bool ChangeStream::check_overlap() {
  if (overlap_.empty()) return true;
  ASSERT(main_ == first_revision_);
  const std::string record = std::exchange(overlap_, {});
  has_passed_overlap_ = check_shared_row(session_, *mvcc::decode(record), on_other_history_);
  return has_passed_overlap_;
}

void ChangeStream::read_field(standby::Step& step) {
  const std::string_view unread = std::string_view(responses_.front()).substr(offset_);
  std::string_view rest = unread;
  const std::optional<std::uint64_t> tag = base::take_varint(rest);
  const std::optional<std::string_view> bytes = tag && (*tag & 7U) == base::wire::kBytes ? base::wire::take_bytes(rest) : std::nullopt;
  if (!bytes && !(tag && (*tag & 7U) == base::wire::kVarint && base::take_varint(rest))) return session_.end(kMalformedWatch);
  offset_ += unread.size() - rest.size();
  if (bytes && *tag >> 3U == etcdserverpb::WatchResponse::kEventsFieldNumber) return add_event(*bytes, step);
  other_fields_ += unread.substr(0, unread.size() - rest.size());
}

// Events come in the order of their sub revisions, which they do not name.
void ChangeStream::add_event(std::string_view bytes, standby::Step& step) {
  step_bytes_ += bytes.size();
  mvccpb::Event event;
  if (!node::parse(event, bytes) || event.kv().key().empty() || event.kv().mod_revision() < main_) return session_.end(kMalformedWatch);
  const mvccpb::KeyValue& kv = event.kv();
  std::string record = mvcc::encode(event.type() == mvccpb::Event::DELETE ? mvcc::Record{.key = kv.key()}
                                                                          : mvcc::Record{kv.key(), kv.create_revision(), kv.mod_revision(),
                                                                                         kv.version(), kv.value(), kv.lease()});
  if (!mvcc::decode(record)) return session_.end(kMalformedWatch);
  if (kv.mod_revision() == first_revision_) {
    overlap_ = std::move(record);
    return;
  }
  if (!check_overlap()) return;
  if (kv.mod_revision() > main_ + 1) return on_gap_();
  if (kv.mod_revision() == main_) {
    ++sub_;
  } else {
    has_passed_overlap_ = true;
    step.set_publish(main_++);
    sub_ = 0;
  }
  // An earlier session may have staged a part of this revision.
  if (std::pair(main_, sub_) <= std::pair(session_.state().last_main(), session_.state().last_sub())) return;
  standby::Row& row = *step.add_rows();
  row.set_main(main_);
  row.set_sub(sub_);
  row.set_record(std::move(record));
}

void ChangeStream::end_response(standby::Step& step) {
  etcdserverpb::WatchResponse response;
  if (!node::parse(response, other_fields_)) return session_.end(kMalformedWatch);
  if (response.compact_revision() > 0) return on_gap_();
  if (response.canceled()) return session_.end("the source cancelled the watch: " + response.cancel_reason());
  if (!response.fragment()) {
    if (!check_overlap()) return;
    step.set_publish(main_);
  }
  buffered_bytes_ -= std::exchange(offset_, 0);
  responses_.pop_front();
  other_fields_.clear();
  is_compaction_checked_ = false;
}

}  // namespace etcd
