#include "io/real/observer.h"

#include <algorithm>
#include <utility>

#include "core/base/overloaded.h"

namespace io::real::inline lockstep_internal {

namespace {

std::int64_t number(base::LogIndex index) { return static_cast<std::int64_t>(index.value()); }

std::size_t bytes_of(std::span<const LogField> fields) {
  std::size_t bytes = 0;
  for (const LogField& field : fields) {
    const auto* const text = std::get_if<std::string_view>(&field.value);
    bytes += field.key.size() + (text == nullptr ? 0 : text->size());
  }
  return bytes;
}

}  // namespace

RealObserver::RealObserver(const io::Clock& clock, ObserverOptions options) : clock_(clock), options_(std::move(options)) {
  least_level_ = options_.level;
}

void RealObserver::log(Level level, std::string_view message, std::span<const LogField> fields) {
  if (level < least_level_) return;
  if (options_.writer == nullptr) return write(level, message, fields);
  if (!sampler_.lets_pass(level, message, clock_.now(), bytes_of(fields))) return;
  if (const std::uint64_t lost = options_.writer->take_lost(); lost > 0) {
    const LogField count{"count", static_cast<std::int64_t>(lost)};
    write(Level::warn, "log lines were lost", std::span(&count, 1));
  }
  write(level, message, fields);
}

void RealObserver::write(Level level, std::string_view message, std::span<const LogField> fields) {
  line_.clear();
  append_line(line_, options_.format, {level, clock_.wall_now(), options_.caller, message, fields});
  if (options_.writer != nullptr) return options_.writer->write(level, line_);
  // A slow reader holds the member up: a lost line could be the one that matters.
  static_cast<void>(write_whole(options_.descriptor, line_));
}

void RealObserver::on_event(const Event& event) {
  count(event);
  if (const auto* stopped = std::get_if<Stopped>(&event)) {
    log(Level::error, "member stopped after a fatal error", {{"reason", stopped->reason}});
  } else if (least_level_ == Level::debug) {
    describe(event);
  }
}

void RealObserver::count(const Event& event) {
  std::visit(base::Overloaded{[this](const Appended& appended) { counters_.appended = appended.id.index; },
                              [this](const WroteEntries& wrote) {
                                ++counters_.log_write_count;
                                counters_.log_write_bytes += wrote.bytes.size();
                              },
                              [this](const LogSynced& synced) {
                                ++counters_.log_sync_count;
                                counters_.synced = synced.last;
                              },
                              [this](const Committed& committed) { counters_.committed = committed.id.index; },
                              [this](const PartTaken& taken) {
                                if (taken.leader != base::MemberId::none) ++counters_.leader_change_count;
                              },
                              [](const VoteGiven&) {}, [](const WroteVote&) {}, [](const WroteStart&) {},
                              [this](const Applied& applied) {
                                ++counters_.applied_count;
                                counters_.applied = applied.id.index;
                              },
                              [this](const StoreDurable& store) { counters_.store_durable = store.mark; },
                              [this](const Recovered& recovered) {
                                counters_.appended = recovered.last.index;
                                counters_.synced = recovered.last.index;
                                counters_.applied = recovered.store.applied;
                                counters_.store_durable = recovered.store;
                              },
                              [](const LogTruncated&) {},
                              [this](const LogReplaced& replaced) {
                                counters_.appended = replaced.last.index;
                                counters_.committed = std::max(counters_.committed, replaced.last.index);
                              },
                              [this](const Installed& installed) {
                                counters_.applied = installed.store.applied;
                                counters_.store_durable = installed.store;
                                ++counters_.installed_count;
                              },
                              [](const AppendAnswered&) {}, [](const SnapshotRefused&) {},
                              [this](const SnapshotBegun&) { ++counters_.snapshot_count; },
                              [](const SnapshotEnded&) {}, [](const Stopped&) {}, [](const Forwarding&) {},
                              [](const InvalidMessage&) {}},
             event);
}

void RealObserver::describe(const Event& event) {
  std::visit(
      base::Overloaded{
          [this](const Appended& appended) {
            log(Level::debug, "appended an entry",
                {{"entry", base::to_text(appended.id)}, {"size", static_cast<std::int64_t>(appended.bytes.size())}});
          },
          [this](const WroteEntries& wrote) {
            log(Level::debug, "wrote log entries",
                {{"file", wrote.file},
                 {"offset", static_cast<std::int64_t>(wrote.offset)},
                 {"size", static_cast<std::int64_t>(wrote.bytes.size())},
                 {"first", base::to_text(wrote.first)},
                 {"last", base::to_text(wrote.last)}});
          },
          [this](const WroteVote& wrote) {
            log(Level::debug, "wrote a vote", {{"term", base::to_text(wrote.term)}, {"voted-for", base::to_text(wrote.voted_for)}});
          },
          [this](const WroteStart& wrote) {
            log(Level::debug, "wrote the log start record",
                {{"last-dropped", base::to_text(wrote.last)}, {"store", base::to_text(wrote.store)}, {"is-reset", wrote.is_reset}});
          },
          [this](const LogSynced& synced) { log(Level::debug, "synced the log", {{"last-index", number(synced.last)}}); },
          [this](const Committed& committed) { log(Level::debug, "committed an entry", {{"entry", base::to_text(committed.id)}}); },
          [this](const PartTaken& taken) {
            constexpr std::string_view kParts[] = {"follower", "candidate", "leader"};
            log(Level::debug, "changed Raft role",
                {{"term", base::to_text(taken.term)},
                 {"part", kParts[static_cast<std::size_t>(taken.part)]},
                 {"leader", base::to_text(taken.leader)}});
          },
          [this](const VoteGiven& vote) {
            log(Level::debug, "granted a vote", {{"term", base::to_text(vote.term)}, {"to", base::to_text(vote.to)}});
          },
          [this](const Applied& applied) {
            log(Level::debug, "applied an entry",
                {{"entry", base::to_text(applied.id)},
                 {"effect", base::to_text(applied.effect)},
                 {"state", base::to_text(applied.state)}});
          },
          [this](const StoreDurable& store) { log(Level::debug, "store is durable", {{"mark", base::to_text(store.mark)}}); },
          [this](const Recovered& recovered) {
            log(Level::debug, "recovered",
                {{"first-kept-index", number(recovered.first_kept)},
                 {"last", base::to_text(recovered.last)},
                 {"store", base::to_text(recovered.store)},
                 {"state", base::to_text(recovered.state)}});
          },
          [this](const LogTruncated& truncated) {
            log(Level::debug, "dropped log entries", {{"through-index", number(truncated.through)}});
          },
          [this](const LogReplaced& replaced) {
            log(Level::debug, "a snapshot replaces the log", {{"last", base::to_text(replaced.last)}});
          },
          [this](const Installed& installed) {
            log(Level::debug, "installed a snapshot",
                {{"last", base::to_text(installed.last)},
                 {"store", base::to_text(installed.store)},
                 {"state", base::to_text(installed.state)}});
          },
          [](const Forwarding&) {},
          [](const InvalidMessage&) {},  // the replica logs a warning
          [this](const AppendAnswered& answer) {
            log(Level::debug, answer.is_accepted ? "acknowledged log entries" : "rejected log entries",
                {{"to", base::to_text(answer.to)}, {"term", base::to_text(answer.term)}, {"index", number(answer.index)}});
          },
          [this](const SnapshotRefused& refused) {
            log(Level::debug, "refused a snapshot",
                {{"from", base::to_text(refused.from)}, {"last", base::to_text(refused.last)}, {"reason", refused.why}});
          },
          [this](const SnapshotBegun& begun) {
            log(Level::debug, "sending a snapshot", {{"to", base::to_text(begun.to)}, {"last", base::to_text(begun.last)}});
          },
          [this](const SnapshotEnded& ended) {
            log(Level::debug, "snapshot transfer ended", {{"to", base::to_text(ended.to)}, {"is-complete", ended.is_complete}});
          },
          [](const Stopped&) {}},
      event);
}

}  // namespace io::real
