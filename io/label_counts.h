// io/label_counts.h: counts by words that are not known beforehand, such as what clients call themselves.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace io {

class LabelCounts {
 public:
  static constexpr std::size_t kWordsMax = 3;
  static constexpr std::size_t kKeysMax = 100;  // whoever sends ever new words fills no memory with them
  static constexpr std::size_t kWordBytesMax = 128;
  static constexpr std::string_view kOther = "other";  // in place of the last word, for what comes behind that

  LabelCounts() = default;
  LabelCounts(const LabelCounts&) = delete;
  LabelCounts& operator=(const LabelCounts&) = delete;

  using Words = std::array<std::string_view, kWordsMax>;  // those that are not needed are empty
  using Key = std::array<std::string, kWordsMax>;

  // The last word that is not empty is the one that anybody may choose.
  void add(const Words& words) { ++at(words); }
  void set(const Words& words, std::uint64_t value) { at(words) = value; }
  // Sorted.
  const std::map<Key, std::uint64_t>& counts() const { return counts_; }

 private:
  std::uint64_t& at(const Words& words);

  std::map<Key, std::uint64_t> counts_;
  std::map<Key, std::uint64_t>::iterator last_ = counts_.end();  // most come again and again
};

}  // namespace io
