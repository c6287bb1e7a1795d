// io/label_counts.h: counters keyed by labels that are not known in advance, such as the versions that clients report.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace io::inline lockstep_internal {

class LabelCounts {
 public:
  static constexpr std::size_t kWordsMax = 3;
  static constexpr std::size_t kKeysMax = 100;  // keeps a client that sends ever new labels from filling memory
  static constexpr std::size_t kWordBytesMax = 128;
  static constexpr std::string_view kOther = "other";  // replaces the last label of new keys beyond that limit

  LabelCounts() = default;
  LabelCounts(const LabelCounts&) = delete;
  LabelCounts& operator=(const LabelCounts&) = delete;

  using Words = std::array<std::string_view, kWordsMax>;  // unused labels are empty
  using Key = std::array<std::string, kWordsMax>;

  // Only the last non-empty label may be chosen by a client.
  void add(const Words& words) { ++at(words); }
  void set(const Words& words, std::uint64_t value) { at(words) = value; }
  // Returns the counts, sorted by their labels.
  const std::map<Key, std::uint64_t>& counts() const { return counts_; }

 private:
  std::uint64_t& at(const Words& words);

  std::map<Key, std::uint64_t> counts_;
  std::map<Key, std::uint64_t>::iterator last_ = counts_.end();  // a cache, since most keys repeat
};

}  // namespace io
