// io/real/connection_limiter.h: how many connections this process may accept, so that its own files always find a descriptor.
//
// Whoever connects beyond that waits in the kernel's backlog until another connection ends. The last few seats of each listener are its
// own: clients that take all the others do not keep the members of the cluster out, which come to another port.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace io::real {

// Raises the soft limit on file descriptors to the hard one, and says what it is then.
std::uint64_t raise_descriptor_limit();

class ConnectionLimiter;

class ConnectionSlotListener {
 public:
  virtual void on_slot_free() = 0;  // within whatever call gave the seat back: a note is all that may be made

 protected:
  ~ConnectionSlotListener() = default;
};

// Of one accepted connection, for as long as it has a descriptor. Goes before the seats do.
class ConnectionSlot {
 public:
  ConnectionSlot() = default;  // none: of a connection that this process has made
  ConnectionSlot(ConnectionLimiter& limiter, std::shared_ptr<std::uint64_t> taken_of_listener);
  ConnectionSlot(ConnectionSlot&& other) noexcept;
  ConnectionSlot& operator=(ConnectionSlot&& other) = delete;
  ~ConnectionSlot();

 private:
  ConnectionLimiter* limiter_ = nullptr;
  std::shared_ptr<std::uint64_t> taken_of_listener_;
};

class ConnectionLimiter {
 public:
  explicit ConnectionLimiter(std::uint64_t descriptor_limit);
  ConnectionLimiter(const ConnectionLimiter&) = delete;
  ConnectionLimiter& operator=(const ConnectionLimiter&) = delete;

  // For a listener that has so many already.
  bool has_free(std::uint64_t taken_of_listener) const { return taken_ < shared_ || taken_of_listener < own_; }
  std::uint64_t taken() const { return taken_; }

  // Tells the listener once, when a seat is given back. forget() ends that.
  void wait(ConnectionSlotListener& listener) { waiting_.push_back(&listener); }
  void forget(ConnectionSlotListener& listener);

 private:
  friend class ConnectionSlot;
  void give_back();

  const std::uint64_t own_;     // seats that a listener has to itself
  const std::uint64_t shared_;  // all others
  std::uint64_t taken_ = 0;
  std::vector<ConnectionSlotListener*> waiting_;
};

}  // namespace io::real
