#include "core/replica/outgoing_snapshots.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"

namespace replica::inline lockstep_internal {

namespace {

constexpr std::uint32_t kDoublingsMax = 4;  // 16 ticks: one or two seconds

// Says how far it is, and when it goes, which is when all of it has been read or the attempt is over.
class CountedSource final : public SnapshotSource {
 public:
  CountedSource(std::unique_ptr<SnapshotSource> source, std::shared_ptr<std::size_t> count, std::shared_ptr<LaggingFollower::Reading> reading)
      : source_(std::move(source)), count_(std::move(count)), reading_(std::move(reading)) {
    ++*count_;
    reading_->progress = source_->progress();
  }
  CountedSource(const CountedSource&) = delete;
  CountedSource& operator=(const CountedSource&) = delete;
  ~CountedSource() override {
    --*count_;
    reading_->is_over = true;
  }
  base::LogIndex applied() const override { return source_->applied(); }
  base::Result<bool> read(std::size_t bytes, std::string& piece) override {
    const base::Result<bool> has_more = source_->read(bytes, piece);
    reading_->progress = source_->progress();
    return has_more;
  }
  SourceProgress progress() const override { return reading_->progress; }

 private:
  const std::unique_ptr<SnapshotSource> source_;
  const std::shared_ptr<std::size_t> count_;
  const std::shared_ptr<LaggingFollower::Reading> reading_;
};

}  // namespace

OutgoingSnapshots::OutgoingSnapshots(const io::World& world, StateMachine& machine, Transport* transport, std::size_t count_max)
    : world_(world), machine_(machine), transport_(transport), count_max_(count_max) {}

base::Status OutgoingSnapshots::begin(base::MemberId to, const raft::Raft& raft) {
  ASSERT(transport_ != nullptr);
  // An answer to something older told raft that the member has more than it thought, and it looked again. When the one on its way is
  // over, raft hears of it and looks once more.
  if (sent_.count(to) != 0) return {};
  // Who has all of it and takes its time, or never comes to an end, keeps nobody else waiting.
  if (*open_ >= count_max_) {
    world_.observer.reached(base::Mark::snapshot_waits_for_another);
    failures_[to].ticks_left = 1;
    return {};
  }
  base::Result<std::unique_ptr<SnapshotSource>> source = machine_.take_snapshot();
  if (!source && source.error().code == base::Code::overloaded) {
    world_.observer.reached(base::Mark::snapshot_not_taken);
    failures_[to].ticks_left = 1;
    return {};
  }
  if (!source) return base::fail(source.error());
  // A member under repair may request a snapshot before this store has written its first batch. No member installs an empty one.
  if ((*source)->applied() == base::LogIndex()) {
    failures_[to].ticks_left = 1;
    return {};
  }
  const raft::Snapshot snapshot = raft.snapshot_at((*source)->applied());
  sent_.insert(to);
  // What it got before was not enough.
  if (const auto before = recipients_.find(to); before != recipients_.end()) forget(before, "the member needs another snapshot");
  const LaggingFollower& recipient = recipients_.try_emplace(to, snapshot.last.index, world_.clock.now()).first->second;
  world_.observer.on_event(io::SnapshotBegun{to, snapshot.last});
  world_.observer.measures().peer(to).sent_snapshots.begin(world_.clock.now());
  world_.observer.log(io::Level::info, "sending database snapshot",
                      {{"snapshot-index", static_cast<std::int64_t>(snapshot.last.index.value())}, {"remote-peer-id", base::to_text(to)}});
  transport_->send_snapshot(to, snapshot, std::make_unique<CountedSource>(std::move(*source), open_, recipient.reading()));
  return {};
}

base::Result<bool> OutgoingSnapshots::on_over(base::MemberId to, const base::Status& status) {
  sent_.erase(to);
  world_.observer.on_event(io::SnapshotEnded{to, status.has_value()});
  world_.observer.measures().peer(to).sent_snapshots.end(status.has_value(), world_.clock.now());
  if (status) {
    world_.observer.log(io::Level::info, "sent database snapshot", {{"remote-peer-id", base::to_text(to)}});
  } else {
    world_.observer.log(io::Level::warn, "failed to send database snapshot", {{"remote-peer-id", base::to_text(to)}, {"error", status.error().detail}});
  }
  const auto recipient = recipients_.find(to);
  if (status && recipient != recipients_.end()) recipient->second.on_arrived(world_.clock.now());
  if (status) {
    failures_.erase(to);
    return true;
  }
  if (recipient != recipients_.end()) forget(recipient, "the snapshot transfer failed");
  const base::Error& error = status.error();
  if (error.code == base::Code::io || error.code == base::Code::damaged) return base::fail(error);
  world_.observer.reached(base::Mark::snapshot_failed);
  const std::string member = base::to_text(to);
  world_.observer.log(io::Level::warn, "snapshot transfer to member failed",
                      {{"member", std::string_view(member)}, {"error", std::string_view(error.detail)}});
  // What went wrong has a moment to mend.
  Failures& failures = failures_[to];
  failures.ticks_left = 1U << std::min(failures.count++, kDoublingsMax);
  return false;
}

std::vector<base::MemberId> OutgoingSnapshots::take_failed() {
  std::vector<base::MemberId> out;
  for (auto& [member, failures] : failures_) {
    if (failures.ticks_left > 0 && --failures.ticks_left == 0) out.push_back(member);
  }
  return out;
}

void OutgoingSnapshots::cancel_needless(const raft::Raft& raft, bool is_fenced) {
  std::erase_if(failures_, [&](const auto& one) { return raft.progress(one.first) == nullptr; });
  for (auto sent = sent_.begin(); sent != sent_.end();) {
    if (raft.progress(*sent) != nullptr && !is_fenced) {
      ++sent;
      continue;
    }
    world_.observer.reached(base::Mark::snapshot_needless);
    transport_->cancel_snapshot(*sent);
    world_.observer.on_event(io::SnapshotEnded{*sent, false});
    world_.observer.measures().peer(*sent).sent_snapshots.end(false, world_.clock.now());
    sent = sent_.erase(sent);
  }
  for (auto recipient = recipients_.begin(); recipient != recipients_.end();) {
    if (raft.progress(recipient->first) != nullptr && !is_fenced) ++recipient;
    else recipient = forget(recipient, "the member left the cluster, or leadership changed");
  }
}

// --- those who catch up -----------------------------------------------------------------------------

void OutgoingSnapshots::look(const raft::Raft& raft) {
  for (auto recipient = recipients_.begin(); recipient != recipients_.end();) {
    const raft::Progress* const progress = raft.progress(recipient->first);
    ASSERT(progress != nullptr);  // cancel_needless() comes after each step
    recipient->second.sample(world_.clock.now(), progress->matched(), raft.log().last().index);
    if (recipient->second.has_caught_up()) recipient = forget(recipient, "the member caught up");
    else ++recipient;
  }
}

std::optional<base::LogIndex> OutgoingSnapshots::oldest() const {
  std::optional<base::LogIndex> oldest;
  for (const auto& [member, recipient] : recipients_) oldest = std::min(oldest.value_or(recipient.needs_behind()), recipient.needs_behind());
  return oldest;
}

void OutgoingSnapshots::on_log_cut(base::LogIndex lost_through) {
  for (auto recipient = recipients_.begin(); recipient != recipients_.end();) {
    if (recipient->second.needs_behind() >= lost_through) {
      ++recipient;
      continue;
    }
    world_.observer.reached(base::Mark::log_cut_under_snapshot);
    const std::string member = base::to_text(recipient->first);
    world_.observer.log(io::Level::warn, "WAL retention limit reached; dropped entries that a lagging member needs, so it will need another snapshot",
                        {{"member", std::string_view(member)}});
    recipient = forget(recipient, "the WAL was truncated");
  }
}

std::optional<Rate> OutgoingSnapshots::pace(base::LogIndex last, const WalSpace& room) {
  std::optional<Rate> least;
  for (const auto& [member, recipient] : recipients_) {
    const std::optional<Rate> pace = recipient.pace(world_.clock.now(), last, room);
    if (!pace) continue;
    if (!least || pace->entries < least->entries || pace->bytes < least->bytes) slowest_ = member;
    least = least ? Rate{std::min(least->entries, pace->entries), std::min(least->bytes, pace->bytes)} : *pace;
  }
  return least;
}

void OutgoingSnapshots::on_slowed() {
  if (recipients_.count(slowest_) == 0 || !slowed_for_.insert(slowest_).second) return;
  world_.observer.log(io::Level::warn, "throttling writes so that a lagging member can catch up before the WAL retention limit is reached",
                      {{"member", std::string_view(base::to_text(slowest_))}});
}

OutgoingSnapshots::LaggingFollowers::iterator OutgoingSnapshots::forget(LaggingFollowers::iterator recipient, std::string_view why) {
  if (slowed_for_.erase(recipient->first) > 0) {
    world_.observer.log(io::Level::info, "stopped throttling writes for a lagging member",
                        {{"member", std::string_view(base::to_text(recipient->first))}, {"reason", why}});
  }
  return recipients_.erase(recipient);
}

}  // namespace replica
