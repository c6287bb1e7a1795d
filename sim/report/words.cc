#include "sim/report/words.h"

#include <cstdio>
#include <cstdlib>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/overloaded.h"
#include "core/base/report_text.h"

namespace sim::inline lockstep_internal {

namespace {

std::string list_of(const std::vector<std::uint32_t>& members) {
  std::string out;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i > 0) out += i + 1 == members.size() ? " and " : ", ";
    out += member_name(members[i]);
  }
  return out;
}

std::string each_of(const std::vector<std::uint32_t>& members) { return (members.size() == 1 ? "" : "each of ") + list_of(members); }

std::string targets_of(const Action& action) {
  if (action.hits_leader) return action.others.empty() ? "the leader" : "the leader and " + std::to_string(action.others.size()) + " more";
  std::vector<std::uint32_t> all = {action.member};
  all.insert(all.end(), action.others.begin(), action.others.end());
  return list_of(all);
}

std::string moment_words(const Action& action) {
  const bool is_alone = action.others.empty();
  const std::string owner = is_alone ? "its" : action.hits_leader ? "the leader's" : member_name(action.member) + "'s";
  const std::string at = is_alone ? "" : " simultaneously";
  switch (action.moment) {
    case Moment::any: return is_alone ? "" : " simultaneously";
    case Moment::syncing: return at + " during a sync of " + owner + " WAL";
    case Moment::storing: return at + " while " + owner + " store is running a job";
    case Moment::recovering: return at + " during " + owner + " recovery";
    case Moment::changing: return at + " while " + owner + " log has an uncommitted membership change";
    case Moment::new_format: return at + " while " + owner + " store syncs a new format version";
  }
  ASSERT(false && "a moment outside the enumeration");
  return {};
}

std::string part_words(Part part) {
  switch (part) {
    case Part::store_wal: return "the store's write-ahead files";
    case Part::log: return "the WAL";
    case Part::store: return "the store";
  }
  ASSERT(false && "a part outside the enumeration");
  return {};
}

std::string reverse_delay_words(const Action& action) {
  return action.delay == base::Duration::zero() ? std::string()
                                                : "; traffic in the other direction is delayed by " + seconds_text(action.delay);
}

std::string partition_words(const Action& action) {
  const std::string self = member_name(action.member);
  const std::string others = list_of(action.others);
  switch (action.shape) {
    case Shape::halves: return targets_of(action) + (action.others.empty() ? " is" : " are") + " partitioned from the other members";
    case Shape::outgoing: return "traffic from " + self + " to " + others + " is blocked";
    case Shape::incoming: return "traffic from " + others + " to " + self + " is blocked";
    case Shape::bridge: return others + (action.others.size() == 1 ? " is" : " are") + " partitioned from all other members except " + self;
    case Shape::pairs: return self + " is partitioned from " + others;
  }
  ASSERT(false && "a shape outside the enumeration");
  return {};
}

struct RateWords {
  std::string_view name;
  std::string_view of;    // N per million …
  std::string_view what;  // … do this
};
constexpr RateWords kRates[] = {
    {"disk.read_error", "disk reads", "fail"},
    {"disk.misread", "disk reads", "are short, wrong or refused once"},
    {"disk.bad_sector", "flipped bits in a store", "make their sector unreadable instead"},
    {"disk.write_error", "disk writes", "fail"},
    {"disk.sync_error", "disk syncs", "fail"},
    {"disk.metadata_error", "opens, renames and removes", "fail"},
    {"disk.no_space", "writes that allocate space", "fail because the disk is full"},
    {"disk.no_descriptor", "opens of a file or directory", "fail because no file descriptor is free"},
    {"disk.slow", "disk calls", "take up to a second"},
    {"disk.hung", "disk calls", "hang for seconds"},
    {"disk.cold", "disk reads", "miss the page cache and wait for the device"},
    {"disk.mixed_write", "unsynced writes", "survive a power loss sector by sector instead of atomically"},
    {"disk.lost_sector", "unsynced sectors", "are lost in a power loss"},
    {"disk.torn_sector", "unsynced sectors that survive a power loss", "are torn"},
    {"disk.lost_name", "unsynced file creations and renames", "are lost in a power loss"},
    {"disk.kept_size", "files", "keep all their unsynced size changes in a power loss"},
    {"disk.dropped_sector", "sectors of a failed sync", "never reach the disk"},
    {"disk.reverted_sync", "failed syncs", "revert the file to its contents on disk"},
    {"link.reset", "network writes", "reset the connection"},
    {"link.stall", "network writes", "arrive up to two seconds late"},
    {"link.split", "network writes", "arrive in two parts"},
    {"link.distant", "network writes", "take up to 25 ms, as between data centres"},
    {"node.half_open", "connections of a machine that loses power", "stay half-open at the other end"},
    {"node.late_work", "background jobs and slices in some queues", "are up to 400 ms late"},
    {"peer.corrupt", "network writes between members", "have one byte corrupted"},
    {"member.stopped", "removed members", "are shut down gracefully instead of killed"},
};

struct ChanceWords {
  std::string_view purpose;
  std::string_view text;
};
constexpr ChanceWords kChances[] = {
    {"disk.read_error", "a disk read fails"},
    {"disk.misread", "a disk read is short, wrong or refused once"},
    {"disk.bad_sector", "a sector becomes unreadable, instead of having a flipped bit"},
    {"disk.write_error", "a disk write fails"},
    {"disk.sync_error", "a disk sync fails"},
    {"disk.metadata_error", "an open, create, rename, remove or list call fails"},
    {"disk.no_space", "a write fails because the disk is full"},
    {"disk.no_descriptor", "an open fails because no file descriptor is free"},
    {"disk.slow", "a disk call takes up to a second"},
    {"disk.hung", "a disk call hangs for seconds"},
    {"disk.misdirected", "a write lands at the wrong offset of its file"},
    {"disk.mixed", "an unsynced write survives the power loss sector by sector instead of atomically"},
    {"disk.lost", "the power loss discards an unsynced write"},
    {"disk.lost_sector", "the power loss discards an unsynced sector"},
    {"disk.torn", "the power loss tears an unsynced sector, leaving a mix of old and new bytes"},
    {"disk.lost_name", "the power loss undoes an unsynced file creation, rename or removal"},
    {"disk.kept_size", "a file keeps all its unsynced size changes in the power loss"},
    {"disk.dropped", "a sector of a failed sync never reaches the disk"},
    {"disk.reverted", "a failed sync reverts the file to its contents on disk"},
    {"net.reset", "a connection is reset"},
    {"net.stall", "a network write arrives up to two seconds late"},
    {"net.split", "a network write arrives in two parts"},
    {"net.read_in_parts", "a network read returns only part of the available bytes"},
    {"net.corrupt", "a byte is corrupted in transit between members"},
    {"net.half_open", "a connection stays half-open because the other end does not notice the power loss"},
    {"node.late_work", "a background job or a slice of long work is up to 400 ms late"},
    {"dial-silent", "a connection attempt gets no response instead of being refused"},
    {"removed-is-asked", "a removed member is shut down gracefully instead of killed"},
};

struct Promise {
  std::string_view oracle;
  std::string_view text;
};
constexpr Promise kPromises[] = {
    {"log matching", "if two logs contain an entry with the same index and term, they are identical up to that entry"},
    {"committed entries", "a committed entry stays in the log at its index, whichever members crash"},
    {"configurations", "all members agree on the cluster configuration"},
    {"changes of the group",
     "the configuration changes one step at a time, and each step needs a quorum of both the old and the new voters"},
    {"durability", "an entry is committed only after a quorum has synced it to disk, so that it survives a power loss"},
    {"raft", "each term has at most one leader, and a leader has every entry that was committed before"},
    {"state hash", "applying the same log produces the same state on every member, even after a crash"},
    {"election timer", "a member that grants a vote restarts its election timer"},
    {"votes", "a member votes at most once per term, and syncs its vote to disk before it responds to the candidate"},
    {"forwarding", "a proposal that a follower forwards reaches the leader, unless the connection fails"},
    {"recovery", "a member can restart from its own files, unless a disk fault has corrupted them"},
    {"progress", "after all faults have ended, the cluster becomes available again and every client gets its responses"},
    {"calm", "without faults and requests, the cluster is stable and holds no resources for disconnected clients"},
    {"promises", "a member keeps its ID only as long as it has its vote and every entry that it has acknowledged"},
    {"fence", "only a corrupted or diverged store is replaced, and a fenced store is never used again"},
    {"repaired", "after all faults have ended, every damaged member serves as a voter again, without an operator"},
    {"turns", "a member splits its work into short turns, so that no request blocks the others for long"},
    {"needless recovery", "the cluster holds an election, sends a snapshot, reconnects or retries only when a fault explains that"},
    {"group commit", "a leader holds a proposal back for at most the interval of its group commit"},
    {"steady progress", "members that no fault hinders elect a leader, commit, apply and respond without stalling"},
    {"hang", "the code under test returns from each turn of the event loop, and does not block"},
    {"process", "the code under test does not crash, and sends no message that Raft forbids"},
};

}  // namespace

std::string seconds_text(base::Duration time) { return base::rounded_text(time); }

std::string to_words(const Action& action) {
  const std::string self = action.hits_leader ? "the leader" : member_name(action.member);
  const std::string time = seconds_text(action.lasting);
  const bool is_alone = action.others.empty();
  switch (action.kind) {
    case ActionKind::power_loss:
      return targets_of(action) + (is_alone ? " loses power" : " lose power") + moment_words(action) +
             (is_alone ? " and restarts " : " and restart about ") + time + " later";
    case ActionKind::process_kill:
      return (is_alone ? "the process of " : "the processes of ") + targets_of(action) + (is_alone ? " is killed" : " are killed") +
             moment_words(action) + (is_alone ? " and restarted " : " and restarted about ") + time + " later";
    case ActionKind::pause:
      if (action.is_suspension) return "the machine of " + self + " is suspended for " + time + ", which also stops its clocks";
      return self + " is paused for " + time;
    case ActionKind::process_stop:
      return self + " is shut down gracefully" +
             (is_alone ? std::string() : ", then " + list_of(action.others) + ", " + seconds_text(action.delay) + " apart") +
             (is_alone ? " and restarts " : "; each restarts ") + time + " after it exits";
    case ActionKind::cut_link: return "the link between " + self + " and client c" + std::to_string(action.client) + " is cut for " + time;
    case ActionKind::disk_full: return self + "'s disk is full for " + time;
    case ActionKind::no_descriptors: return self + " runs out of file descriptors for " + time;
    case ActionKind::disk_hang: return "every disk call of " + self + " takes up to a second, for " + time;
    case ActionKind::wall_jump: return self + "'s wall clock jumps " + (action.is_back ? "back" : "forward") + " by " + time;
    case ActionKind::bit_rot: return "a bit flips in " + part_words(action.part) + " on " + self;
    case ActionKind::misdirected_write:
      return "the next write to " + part_words(action.part) + " on " + self + " lands at the wrong offset of the file";
    case ActionKind::lost_disk:
      return self + " loses power and all data on its disk" +
             (action.lasting > base::Duration() ? "; it restarts with an empty disk " + time + " later" : "");
    case ActionKind::clock_drift:
      return self + "'s clocks run " + (action.ppm < 0 ? "slow" : "fast") + " by " + std::to_string(std::abs(action.ppm)) +
             " µs per second for " + time;
    case ActionKind::partition: return partition_words(action) + " for " + time + reverse_delay_words(action);
    case ActionKind::slow_links: {
      std::string out =
          "traffic between " + self + " and " + each_of(action.others) + " is delayed by at least " + seconds_text(action.delay);
      if (action.bytes_per_second > 0)
        out += " and limited to " + std::to_string(action.bytes_per_second / 1000) + " kB/s in each direction";
      return out + " for " + time;
    }
    case ActionKind::cut_leader:
      return partition_words(action) + " for " + time + reverse_delay_words(action) + " (" + self +
             " and the current leader swap places in this fault" +
             (action.moment == Moment::changing ? ", which starts when the leader has an uncommitted membership change)" : ")");
    case ActionKind::one_way_dial:
      return list_of(action.others) + (action.others.size() == 1 ? " loses its" : " lose their") + " connections to " + self +
             " and cannot reconnect for " + time + "; " + self + " can still dial out";
    case ActionKind::reset_links: return "all connections between " + self + " and " + each_of(action.others) + " are reset";
  }
  ASSERT(false && "a kind outside the enumeration");
  return {};
}

std::string to_words(const Broken& broken) {
  const std::string self = member_name(broken.member);
  switch (broken.ailment) {
    case Ailment::down: return self + " loses power and never restarts";
    case Ailment::cut_off: return self + " stays partitioned from all other members; clients can still reach it";
    case Ailment::isolated: return self + " stays partitioned from all members and clients";
    case Ailment::hanging: return "every disk call of " + self + " hangs forever";
    case Ailment::undialled: return "the other members can never connect to " + self + " again; " + self + " can still dial out";
  }
  ASSERT(false && "an ailment outside the enumeration");
  return {};
}

std::string rate_words(std::string_view name, std::uint64_t per_million) {
  for (const RateWords& rate : kRates) {
    if (rate.name == name) return std::to_string(per_million) + " per million " + std::string(rate.of) + " " + std::string(rate.what);
  }
  return std::string(name) + ": " + std::to_string(per_million) + " per million";
}

std::string chance_words(std::string_view purpose) {
  for (const ChanceWords& chance : kChances) {
    if (chance.purpose == purpose) return std::string(chance.text);
  }
  return std::string(purpose);
}

std::string entry_text(base::EntryId id) { return base::entry_label(id); }

std::string store_text(const base::StoreMark& mark) {
  return base::to_text(mark.generation) + " (up to index " + base::to_text(mark.applied) + ")";
}

MessageWords to_words(const raft::Message& message) {
  return std::visit(
      base::Overloaded{
          [](const raft::VoteRequest& m) -> MessageWords {
            const std::string log = "; last log entry " + base::entry_id_text(m.last);
            if (m.is_pre_vote) return {MessageKind::vote, "pre-vote request for term " + base::to_text(m.term) + log};
            return {MessageKind::vote,
                    "vote request for term " + base::to_text(m.term) + (m.is_transfer ? " (leadership transfer)" : "") + log};
          },
          [](const raft::VoteReply& m) -> MessageWords {
            const std::string yes = m.is_pre_vote ? "pre-vote granted for term " : "vote granted for term ";
            const std::string no = m.is_pre_vote ? "pre-vote rejected; the voter is in term " : "vote rejected; the voter is in term ";
            return {MessageKind::vote, (m.is_granted ? yes : no) + base::to_text(m.term)};
          },
          [](const raft::Append& m) -> MessageWords {
            const std::string committed = "commit index " + base::to_text(m.committed);
            if (m.is_news_only) return {MessageKind::append, committed};
            if (m.entries.empty()) return {MessageKind::append, "empty append after " + base::entry_id_text(m.previous) + "; " + committed};
            const std::string first = base::to_text(m.entries.front().id.index);
            const std::string last = base::to_text(m.entries.back().id.index);
            const std::string what = first == last ? "entry " + first : "entries " + first + " to " + last;
            return {MessageKind::append, "append " + what + " after " + base::entry_id_text(m.previous) + "; " + committed};
          },
          [](const raft::Snapshot& m) -> MessageWords { return {MessageKind::snapshot, "snapshot up to " + base::entry_id_text(m.last)}; },
          [](const raft::AppendReply& m) -> MessageWords {
            if (m.is_accepted) return {MessageKind::reply, "append accepted; log durable up to " + base::to_text(m.index)};
            return {MessageKind::reply,
                    "append rejected at index " + base::to_text(m.index) + "; last possible match: " + base::entry_id_text(m.hint)};
          },
          [](const raft::Heartbeat& m) -> MessageWords {
            return {MessageKind::heartbeat,
                    "heartbeat; commit index " + base::to_text(m.committed) + " (round " + std::to_string(m.round.value) + ")"};
          },
          [](const raft::HeartbeatReply& m) -> MessageWords {
            return {MessageKind::heartbeat, "heartbeat response (round " + std::to_string(m.round.value) + ")"};
          },
          [](const raft::ForwardedProposal& m) -> MessageWords {
            return {MessageKind::proposal,
                    "forwarded proposal with " + std::to_string(m.items.size()) + (m.items.size() == 1 ? " command" : " commands")};
          },
          [](const raft::ForwardedRead&) -> MessageWords { return {MessageKind::read, "read index request"}; },
          [](const raft::ReadReply& m) -> MessageWords {
            return {MessageKind::read, "read index response: index " + base::to_text(m.index)};
          },
          [](const raft::TimeoutNow&) -> MessageWords { return {MessageKind::vote, "leadership transfer: start an election now"}; },
      },
      message);
}

std::string_view promise_of(std::string_view oracle) {
  for (const Promise& promise : kPromises) {
    if (promise.oracle == oracle) return promise.text;
  }
  return {};
}

}  // namespace sim
