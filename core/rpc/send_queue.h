// core/rpc/send_queue.h: the messages of one stream that HTTP/2 flow control has not taken yet, as bytes.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace rpc::inline lockstep_internal {

// Bytes that many queues may hold at once, as the events of a change that ten thousand watchers hear.
using SharedBytes = std::shared_ptr<const std::string>;

class SendQueue {
 public:
  // Bytes that were queued together: its own, or else those that it shares.
  struct Part {
    std::string own = {};
    SharedBytes shared = {};
    std::string_view bytes() const { return shared == nullptr ? own : *shared; }
  };

  // Appends the message with its prefix; returns how many bytes that added.
  std::size_t push(std::string_view message) { return push({message}); }
  // The message is the parts one after the other.
  std::size_t push(std::initializer_list<std::string_view> parts) { return push(parts, false); }
  // One that is compressed.
  std::size_t push_packed(std::string_view message) { return push({message}, true); }
  // Likewise, but they are kept as they are, and each is freed once it has been popped: a very
  // large message is neither copied nor held longer than it takes to send it.
  std::size_t push(std::vector<std::string> parts, bool is_packed = false);
  // The message is both, one after the other; the second is not copied.
  std::size_t push(std::string_view begin, SharedBytes rest);
  // A message whose last bytes never follow. Requires: empty().
  std::size_t push_begin(std::string_view begin, std::size_t missing_bytes);
  std::size_t size() const { return copied_.size() - copied_taken_ + parts_bytes_ - part_taken_; }
  bool empty() const { return size() == 0; }
  // The next bytes, as many as lie together; empty only when everything is.
  std::string_view front() const;
  // Requires: count <= front().size().
  void pop(std::size_t count);
  // Empty, keeping a buffer of ordinary size.
  void clear();
  bool has_parts() const { return !parts_.empty(); }
  // The parts that it was given, for who frees them; they are in the queue no more.
  std::list<Part> take_parts();

 private:
  std::size_t push(std::initializer_list<std::string_view> parts, bool is_packed);
  void push_part(Part part);
  // The string that takes the next `size` bytes, behind everything queued so far.
  std::string& end_for(std::size_t size);
  void clear_copied();

  std::string copied_;            // goes before the parts
  std::size_t copied_taken_ = 0;  // invariant: copied_taken_ <= copied_.size()
  std::list<Part> parts_;         // none is empty; unlike a deque, an empty list allocates nothing
  std::size_t parts_bytes_ = 0;   // of all of them, the taken ones of the first included
  std::size_t part_taken_ = 0;    // of the first; invariant: less than its size, 0 without one
};

}  // namespace rpc
