#include "sim/oracles/durability_oracle.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

DurabilityOracle::DurabilityOracle(const Truth& truth, const GroupLog& logs, const Configurations& configurations, Findings& findings)
    : truth_(truth), logs_(logs), configurations_(configurations), findings_(findings) {}

void DurabilityOracle::accuse(std::string_view name, const std::string& how) {
  findings_.safety(kName, "member " + std::string(name) + " " + how);
}

void DurabilityOracle::on_event(std::string_view name, const io::Event& event) {
  if (const auto* committed = std::get_if<io::Committed>(&event)) return on_committed(name, committed->id);
  // The leader itself appends it first.
  if (const auto* appended = std::get_if<io::Appended>(&event)) return static_cast<void>(firsts_.emplace(appended->id.term, appended->id.index));
  const auto* started = std::get_if<io::WroteStart>(&event);
  const auto* wrote = std::get_if<io::WroteEntries>(&event);
  const auto* recovered = std::get_if<io::Recovered>(&event);
  const auto* installed = std::get_if<io::Installed>(&event);
  const auto* answered = std::get_if<io::AppendAnswered>(&event);
  const bool is_of_interest =
      started != nullptr || wrote != nullptr || recovered != nullptr || installed != nullptr || answered != nullptr;
  if (!is_of_interest && !std::holds_alternative<io::LogSynced>(event)) return;
  auto found = members_.find(name);
  if (found == members_.end()) found = members_.emplace(std::string(name), Member()).first;
  Member& member = found->second;
  if (started != nullptr) on_started(name, member, *started);
  else if (wrote != nullptr) on_wrote(name, member, *wrote);
  else if (recovered != nullptr) on_recovered(name, member, *recovered);
  else if (installed != nullptr) on_installed(name, member, installed->store);
  else if (answered != nullptr) on_answered(name, member, *answered);
  else settle(name, member);
}

void DurabilityOracle::on_wipe(std::string_view name) {
  if (const auto found = members_.find(name); found != members_.end()) members_.erase(found);
}

void DurabilityOracle::on_forgotten(std::string_view name, base::EntryId last) {
  const auto found = members_.find(name);
  if (found == members_.end()) return;
  Member& member = found->second;
  member.newest.reset();
  member.copies.erase(member.copies.upper_bound(last.index), member.copies.end());
  member.durable_end = last;
  member.read_end = last;
  member.acknowledged = {};
  if (member.named.applied > last.index) member.named = {};  // the corrupted batch was the one that named a snapshot's store
}

void DurabilityOracle::begin_write(std::string_view name, Member& member, std::string_view file, std::uint64_t offset, std::string_view bytes) {
  settle(name, member);
  if (member.newest != nullptr) adopt(member);
  member.newest = std::make_shared<Write>();
  member.newest->file = file;
  member.newest->offset = offset;
  member.newest->bytes = bytes;
}

void DurabilityOracle::on_started(std::string_view name, Member& member, const io::WroteStart& wrote) {
  if (wrote.store.applied < wrote.last.index) {
    accuse(name, "truncated its WAL through " + entry_text(wrote.last) + ", but its store is only at " + store_text(wrote.store));
  }
  if (!wrote.is_reset && (member.is_fenced || member.has_held_entry) && member.generation < wrote.store.generation) {
    member.store_switch = Write{std::string(wrote.file), wrote.offset, std::string(wrote.bytes), {}, {}, false, wrote.store};
    member.generation = wrote.store.generation;
    if (!truth_.is_store_durable(name, wrote.store.generation)) accuse(name, "named the store " + store_text(wrote.store) + " in its WAL before that store was fully durable");
  }
  if (!wrote.is_reset) {
    if (member.generation < wrote.store.generation && member.generation != base::StoreGeneration()) {
      accuse(name, "switched its WAL to a different store, " + store_text(wrote.store) + ", without discarding the WAL's old entries");
    }
    return;
  }
  member.generation = wrote.store.generation;
  if (!truth_.is_store_durable(name, wrote.store.generation)) {
    accuse(name, "switched its WAL to the store " + store_text(wrote.store) + " before that store was fully durable");
  }
  begin_write(name, member, wrote.file, wrote.offset, wrote.bytes);
  member.newest->last = wrote.last;
  member.newest->is_reset = true;
  member.newest->store = wrote.store;
}

void DurabilityOracle::on_wrote(std::string_view name, Member& member, const io::WroteEntries& wrote) {
  // A snapshot's batch may bring entries along.
  const bool is_same = member.newest != nullptr && member.newest->is_reset && member.newest->first == base::EntryId() &&
                       member.newest->file == wrote.file && member.newest->offset == wrote.offset;
  if (!is_same) begin_write(name, member, wrote.file, wrote.offset, wrote.bytes);
  member.newest->first = wrote.first;
  member.newest->last = wrote.last;
}

bool DurabilityOracle::is_durable(std::string_view name, Write& write) {
  if (write.is_durable) return true;
  if (truth_.durable_bytes(name, write.file, write.offset, write.bytes.size()) != write.bytes) return false;
  ++checked_count_;
  write.is_durable = true;
  write.bytes.clear();
  write.bytes.shrink_to_fit();
  return true;
}

// The member says that what it wrote is durable, or goes on to the next write. Only the disk is believed.
void DurabilityOracle::settle(std::string_view name, Member& member) {
  if (member.newest == nullptr || !is_durable(name, *member.newest)) return;
  member.durable_end = member.newest->last;
  member.read_end = member.durable_end;
  if (member.newest->is_reset) member.named = member.newest->store;
  adopt(member);
}

// From now on the log on the disk is that with the newest write, which replaces what it overlaps and all that followed.
void DurabilityOracle::adopt(Member& member) {
  const std::shared_ptr<Write> write = std::exchange(member.newest, nullptr);
  member.copies.erase(write->is_reset ? member.copies.begin() : member.copies.lower_bound(write->first.index), member.copies.end());
  if (write->first == base::EntryId() || write->last.index <= settled_) return;
  const base::LogIndex first = std::max(write->first.index, settled_.next());
  base::LogIndex index = first;
  for (const base::Term term : logs_.terms_up_to(write->last, first)) {
    member.copies.emplace_hint(member.copies.end(), index, Copy{term, write});
    index = index.next();
  }
}

void DurabilityOracle::on_installed(std::string_view name, Member& member, const base::StoreMark& store) {
  settle(name, member);
  if (member.store_switch && member.store_switch->store == store && is_durable(name, *member.store_switch)) member.named = store;
  if (member.named != store) accuse(name, "installed the store " + store_text(store) + " before its WAL durably named that store");
}

void DurabilityOracle::on_recovered(std::string_view name, Member& member, const io::Recovered& recovered) {
  const base::EntryId last = recovered.last;
  // A write in flight has come through, whole, or it never was.
  const bool has_come_through = member.newest != nullptr && (member.newest->is_reset ? recovered.store.generation == member.newest->store.generation
                                                                                     : member.newest->last == last);
  if (has_come_through) {
    settle(name, member);
    // What only the page cache has counts no more than before; of two writes of the same entries the durable one counts.
    if (member.newest != nullptr && (member.newest->is_reset || member.durable_end != last)) adopt(member);
  }
  member.newest.reset();
  member.is_fenced = false;
  member.generation = recovered.store.generation;
  if (last != member.read_end && !has_come_through) {
    const bool is_longer = last.index > member.read_end.index;
    accuse(name, "restarted with a log that ends at " + entry_text(last) + ", although " +
                     (is_longer ? "the part that survived ended at " : "its disk held it durably up to ") + entry_text(member.read_end));
  }
  member.read_end = last;
  if (recovered.store < member.named) {
    accuse(name, "restarted with the store " + store_text(recovered.store) + ", although its WAL had durably named " + store_text(member.named));
  }
  member.copies.erase(member.copies.upper_bound(last.index), member.copies.end());
}

bool DurabilityOracle::has_durable(const std::string& voter, base::EntryId id) {
  const auto found = members_.find(voter);
  if (found == members_.end()) return false;
  Member& member = found->second;
  settle(voter, member);
  const auto copy = member.copies.find(id.index);
  return copy != member.copies.end() && copy->second.term == id.term && is_durable(voter, *copy->second.write);
}

// Of the entry that the leader of that term has there.
base::Term DurabilityOracle::term_in_log_of(base::Term leader, base::LogIndex index) const {
  const auto first = firsts_.find(leader);
  if (first == firsts_.end() || index >= first->second) return leader;
  return logs_.terms_up_to({leader, first->second}, index).front();
}

// On the disk, durably.
bool DurabilityOracle::has_log_of_leader(std::string_view name, Member& member, base::Term leader, base::LogIndex index) {
  if (index == base::LogIndex()) return true;
  settle(name, member);
  const base::Term term = term_in_log_of(leader, index);
  if (const auto copy = member.copies.find(index); copy != member.copies.end()) {
    if (copy->second.term == term && is_durable(name, *copy->second.write)) return true;
  }
  // Of what was committed no copies are kept here. A log is known by its end.
  for (const base::EntryId end : {member.durable_end, member.read_end}) {
    if (index <= end.index && logs_.terms_up_to(end, index).front() == term) return true;
  }
  return false;
}

void DurabilityOracle::on_answered(std::string_view name, Member& member, const io::AppendAnswered& answer) {
  const std::string leader = " to the leader of term " + base::to_text(answer.term);
  if (answer.is_accepted) {
    if (!has_log_of_leader(name, member, answer.term, answer.index)) {
      accuse(name, "reported" + leader + " that it has the log up to index " + base::to_text(answer.index) + ", which is not durable");
    }
    if (member.answered < answer.term) member.acknowledged = {};
    member.answered = std::max(member.answered, answer.term);
    if (member.answered == answer.term) member.acknowledged = std::max(member.acknowledged, answer.index);
    return;
  }
  // Index 0: only that the time of that leader is over.
  if (answer.term != member.answered || answer.index == base::LogIndex() || answer.index > member.acknowledged) return;
  accuse(name, "reported" + leader + " that it lacks the entry at index " + base::to_text(answer.index) + ", after it had acknowledged entries up to " +
                   base::to_text(member.acknowledged));
}

void DurabilityOracle::on_committed(std::string_view name, base::EntryId id) {
  if (id.index <= settled_) return;
  const Configurations::Change* const group = configurations_.at(name, id.index);
  if (group == nullptr) return accuse(name, "reported " + entry_text(id) + " as committed in an unknown configuration");
  std::set<base::MemberId> holders;
  for (const auto& [member, voter] : configurations_.names()) {
    if (has_durable(voter, id)) holders.insert(member);
  }
  bool is_safe = is_quorum(group->configuration, holders);
  // Who leads counts by the newest group in its log, also for entries in front of it. That in force before must be committed then.
  base::LogIndex before = group->id.index;
  for (const Configurations::Change* const later : configurations_.above(name, id.index)) {
    if (before <= settled_) is_safe = is_safe || is_quorum(later->configuration, holders);
    before = later->id.index;
  }
  if (!is_safe) {
    return accuse(name, "reported " + entry_text(id) + " as committed, but in the configuration " + to_text(group->configuration, configurations_) + " " +
                            (holders.empty() ? "no member had it" : "only " + configurations_.to_text(holders) + " had it") +
                            " durably on disk: a power loss now could lose an acknowledged write");
  }
  settled_ = id.index;
  for (auto& one : members_) {
    std::map<base::LogIndex, Copy>& copies = one.second.copies;
    copies.erase(copies.begin(), copies.upper_bound(settled_));
  }
}

}  // namespace sim
