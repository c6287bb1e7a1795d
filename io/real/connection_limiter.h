// io/real/connection_limiter.h: limits accepted connections, so that the process always has descriptors for its own files.
//
// Further connections wait in the kernel's backlog until another one closes. Each listener also has a few reserved slots, so clients that
// use all shared slots cannot lock out peers, which connect to another port.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace io::real::inline lockstep_internal {

// Raises the soft limit on file descriptors to the hard limit, and returns the resulting limit.
std::uint64_t raise_descriptor_limit();
// Returns the soft limit as it is.
std::uint64_t soft_descriptor_limit();

class ConnectionLimiter;

class ConnectionSlotListener {
 public:
  virtual void on_slot_free() = 0;  // called inside the call that freed the slot, so it may only schedule work

 protected:
  ~ConnectionSlotListener() = default;
};

// Held by an accepted connection while it has a descriptor. It must not outlive the ConnectionLimiter.
class ConnectionSlot {
 public:
  ConnectionSlot() = default;  // no slot, for a connection that this process dialled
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

  // Whether a listener that already holds `taken_of_listener` slots may take another.
  bool has_free(std::uint64_t taken_of_listener) const { return taken_ < shared_ || taken_of_listener < own_; }
  std::uint64_t taken() const { return taken_; }

  // Notifies the listener once when a slot is freed. forget() cancels that.
  void wait(ConnectionSlotListener& listener) { waiting_.push_back(&listener); }
  void forget(ConnectionSlotListener& listener);

 private:
  friend class ConnectionSlot;
  void release_slot();

  const std::uint64_t own_;     // slots reserved for each listener
  const std::uint64_t shared_;  // slots that all listeners share
  std::uint64_t taken_ = 0;
  std::vector<ConnectionSlotListener*> waiting_;
};

}  // namespace io::real
