#include "core/service/state/change_history.h"

#include <algorithm>
#include <vector>

#include "core/base/codec.h"

namespace service::inline lockstep_internal {

namespace {

struct ExcerptChange {
  base::LogIndex entry;
  std::uint32_t hash;
  std::string_view method;
  std::string_view table;
};

// All changes of the entries in (after, last].
struct Excerpt {
  base::LogIndex after;
  base::LogIndex last;
  std::vector<ExcerptChange> changes;
};

Excerpt parse_excerpt(std::string_view bytes) {
  base::ByteReader reader(bytes);
  Excerpt excerpt;
  excerpt.after = base::LogIndex(reader.u64());
  excerpt.last = base::LogIndex(reader.u64());
  while (reader.ok() && !reader.at_end()) {
    ExcerptChange& change = excerpt.changes.emplace_back();
    change.entry = base::LogIndex(reader.u64());
    change.hash = reader.u32();
    change.method = reader.bytes();
    change.table = reader.bytes();
  }
  return reader.ok() ? excerpt : Excerpt();
}

}  // namespace

void ChangeHistory::add(base::LogIndex entry, std::uint16_t method, TableId table, std::uint64_t hash) {
  changes_.push_back({entry, static_cast<std::uint32_t>(hash), method, static_cast<std::uint16_t>(table)});
  if (changes_.size() <= limits_.remembered_changes) return;
  forgotten_ = changes_.front().entry;
  changes_.pop_front();
}

void ChangeHistory::restart(base::LogIndex applied) {
  changes_.clear();
  forgotten_ = applied;
}

std::string ChangeHistory::excerpt(base::LogIndex after, base::LogIndex applied, const Schema& schema, const Tables& tables) const {
  after = std::max(after, forgotten_);
  const auto end_of = [this](base::LogIndex entry) {
    return std::partition_point(changes_.begin(), changes_.end(), [entry](const Change& change) { return change.entry <= entry; });
  };
  const auto first = end_of(after);
  const auto count = static_cast<std::ptrdiff_t>(limits_.excerpt_changes);
  const base::LogIndex last = changes_.end() - first > count ? first[count].entry : applied;
  std::string bytes;
  base::ByteWriter writer(bytes);
  writer.u64(after.value());
  writer.u64(last.value());
  for (auto change = first; change != changes_.end() && change->entry <= last; ++change) {
    writer.u64(change->entry.value());
    writer.u32(change->hash);
    writer.bytes(change->method == kNoMethod ? std::string_view() : schema.definition().methods[change->method].name);
    writer.bytes(tables.name(change->table));
  }
  return bytes;
}

ExcerptComparison compare_excerpts(std::string_view left, std::string_view right) {
  Excerpt sides[] = {parse_excerpt(left), parse_excerpt(right)};
  const base::LogIndex after = std::max(sides[0].after, sides[1].after);
  const base::LogIndex last = std::min(sides[0].last, sides[1].last);
  for (Excerpt& side : sides) {
    std::erase_if(side.changes, [&](const ExcerptChange& change) { return change.entry <= after || change.entry > last; });
  }
  const std::vector<ExcerptChange>& ours = sides[0].changes;
  const std::vector<ExcerptChange>& theirs = sides[1].changes;
  const auto is_same = [](const ExcerptChange& a, const ExcerptChange& b) { return a.entry == b.entry && a.hash == b.hash; };
  const auto [our, their] = std::mismatch(ours.begin(), ours.end(), theirs.begin(), theirs.end(), is_same);
  if (our == ours.end() && their == theirs.end()) return {std::nullopt, last};
  // A session's row comes last in its entry, and differs only if nothing before it does.
  const bool is_ours = their == theirs.end() ||
                       (our != ours.end() && (our->entry < their->entry || (our->entry == their->entry && !our->table.starts_with('$'))));
  const ExcerptChange& first = is_ours ? *our : *their;
  return {Divergence{first.entry, std::string(first.method), std::string(first.table)}, last};
}

}  // namespace service
