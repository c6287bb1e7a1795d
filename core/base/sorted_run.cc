#include "core/base/sorted_run.h"

#include <algorithm>
#include <cstdint>

#include "core/base/key_block.h"
#include "core/base/varint.h"

namespace base::inline lockstep_internal {

void SortedRun::append(std::string_view key, std::span<const std::string_view> values) {
  constexpr std::size_t kChunkBytes = (64U << 10U) - 1;
  const std::size_t shared = common_prefix_size(key_, key);
  const std::string_view rest = key.substr(shared);
  std::size_t value_bytes = 0;
  for (const std::string_view value : values) value_bytes += 1 + value.size();

  const std::size_t size_max = 3 * kVarintBytesMax + rest.size() + value_bytes;
  if (chunks_.empty() || chunks_.back().capacity() - chunks_.back().size() < size_max) {
    if (!chunks_.empty()) chunks_.back().shrink_to_fit();
    chunks_.emplace_back().reserve(std::max(size_max, kChunkBytes));
  }
  std::string& chunk = chunks_.back();
  size_ -= chunk.size();
  for (const std::size_t number : {shared, rest.size(), value_bytes}) append_varint(chunk, number);
  chunk.append(rest);
  for (const std::string_view value : values) {
    chunk.push_back(static_cast<char>(value.size()));
    chunk.append(value);
  }
  size_ += chunk.size();
  key_ = key;
}

// Returns false at the end.
bool SortedRun::read_key() {
  if (!chunks_.empty() && offset_ == chunks_.front().size()) {
    chunks_.pop_front();
    offset_ = 0;
  }
  if (chunks_.empty()) return false;

  const char* at = chunks_.front().data() + offset_;
  key_.resize(read_varint(at));
  const std::size_t rest_bytes = read_varint(at);
  value_bytes_ = read_varint(at);
  key_.append(at, rest_bytes);
  offset_ = static_cast<std::size_t>(at - chunks_.front().data()) + rest_bytes;
  return true;
}

void SortedRun::read_values(std::string& into) {
  into.append(chunks_.front(), offset_, value_bytes_);
  offset_ += value_bytes_;
}

void SortedRun::merge(std::vector<SortedRun> runs, const Take& take) {
  const auto is_earlier = [&runs](std::size_t one, std::size_t other) {
    const int order = runs[one].key_.compare(runs[other].key_);
    return order != 0 ? order < 0 : one < other;
  };
  std::vector<std::size_t> queue;  // the runs that have a key, sorted by it; they are few
  for (std::size_t i = 0; i < runs.size(); ++i) {
    if (runs[i].read_key()) queue.push_back(i);
  }
  std::sort(queue.begin(), queue.end(), is_earlier);

  std::string key;
  std::string bytes;
  std::vector<std::string_view> values;
  while (!queue.empty()) {
    key = runs[queue.front()].key_;
    bytes.clear();
    do {
      const std::size_t run = queue.front();
      runs[run].read_values(bytes);
      if (!runs[run].read_key()) {
        queue.erase(queue.begin());
      } else if (queue.size() > 1 && !is_earlier(run, queue[1])) {
        std::rotate(queue.begin(), queue.begin() + 1, std::upper_bound(queue.begin() + 2, queue.end(), run, is_earlier));
      }
    } while (!queue.empty() && runs[queue.front()].key_ == key);

    values.clear();
    for (std::size_t at = 0; at < bytes.size(); at += 1 + values.back().size()) {
      values.emplace_back(bytes.data() + at + 1, static_cast<std::uint8_t>(bytes[at]));
    }
    take(key, values);
  }
}

}  // namespace base
