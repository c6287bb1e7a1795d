#include "core/rpc/send_queue.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/rpc/message_reader.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::size_t kQueueKeptCapacity = 64U << 10U;

}  // namespace

// A long queue grows by parts: one string would be copied whole each time it has to grow.
std::string& SendQueue::end_for(std::size_t size) {
  const std::size_t waiting = copied_.size() - copied_taken_;
  if (parts_.empty() && (waiting == 0 || waiting + size <= kQueueKeptCapacity)) {
    // Taken bytes are dropped only when they are the larger part, so each byte is moved at most once or so.
    if (copied_taken_ > copied_.size() / 2) {
      copied_.erase(0, copied_taken_);
      copied_taken_ = 0;
    }
    return copied_;
  }
  if (parts_.empty() || parts_.back().shared != nullptr || parts_.back().own.size() + size > kQueueKeptCapacity) {
    parts_.emplace_back().own.reserve(size);
  }
  parts_bytes_ += size;
  return parts_.back().own;
}

std::size_t SendQueue::push(std::initializer_list<std::string_view> parts, bool is_packed) {
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  std::string& out = end_for(kMessagePrefixBytes + size);
  append_message_prefix(out, size, is_packed);
  for (const std::string_view part : parts) out.append(part);
  return kMessagePrefixBytes + size;
}

std::size_t SendQueue::push(std::string_view begin, SharedBytes rest) {
  const std::size_t size = begin.size() + rest->size();
  std::string& out = end_for(kMessagePrefixBytes + begin.size());
  append_message_prefix(out, size, false);
  out.append(begin);
  if (!rest->empty()) push_part({.shared = std::move(rest)});
  return kMessagePrefixBytes + size;
}

std::size_t SendQueue::push_begin(std::string_view begin, std::size_t missing_bytes) {
  ASSERT(empty());
  append_message_prefix(copied_, begin.size() + missing_bytes, false);
  copied_.append(begin);
  return kMessagePrefixBytes + begin.size();
}

std::size_t SendQueue::push(std::vector<std::string> parts, bool is_packed) {
  std::size_t size = 0;
  for (const std::string& part : parts) size += part.size();
  append_message_prefix(end_for(kMessagePrefixBytes), size, is_packed);
  for (std::string& part : parts) {
    if (!part.empty()) push_part({.own = std::move(part)});
  }
  return kMessagePrefixBytes + size;
}

void SendQueue::push_part(Part part) {
  parts_bytes_ += part.bytes().size();
  parts_.push_back(std::move(part));
}

std::string_view SendQueue::front() const {
  if (copied_taken_ < copied_.size()) return std::string_view(copied_).substr(copied_taken_);
  return parts_.empty() ? std::string_view() : parts_.front().bytes().substr(part_taken_);
}

void SendQueue::pop(std::size_t count) {
  ASSERT(count <= front().size());
  if (copied_taken_ < copied_.size()) {
    copied_taken_ += count;
    if (copied_taken_ == copied_.size()) clear_copied();
    return;
  }
  part_taken_ += count;
  if (parts_.empty() || part_taken_ < parts_.front().bytes().size()) return;
  parts_bytes_ -= parts_.front().bytes().size();
  parts_.pop_front();
  part_taken_ = 0;
}

void SendQueue::clear() {
  clear_copied();
  if (has_parts()) take_parts();
}

std::list<SendQueue::Part> SendQueue::take_parts() {
  parts_bytes_ = 0;
  part_taken_ = 0;
  return std::exchange(parts_, {});
}

void SendQueue::clear_copied() {
  copied_taken_ = 0;
  if (copied_.capacity() > kQueueKeptCapacity) {
    base::release(copied_);
  } else {
    copied_.clear();
  }
}

}  // namespace rpc
