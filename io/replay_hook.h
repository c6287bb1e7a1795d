// io/replay_hook.h: records the values that a replay cannot compute again (io/recording).
//
// A recording has placeholders instead of passwords and tokens, and an exported one also instead of values. Code that branches on such
// bytes therefore passes its decision through the replay hook. Code that shares memory with another thread marks each access with an
// OrderedSection.
//
// This base class is the hook of a world that does not record: it returns its argument. Both the loop and jobs may call it.
#pragma once

#include <cstdint>
#include <string>

namespace io::inline lockstep_internal {

class ReplayHook {
 public:
  virtual ~ReplayHook() = default;

  // Lets the caller skip code that a replay must not run. That code's result still passes through one of the functions below.
  virtual bool is_replaying() const { return false; }
  // A recording stores `found`, so it must not be a secret. A replay returns the stored value.
  virtual std::uint64_t number(std::uint64_t found) { return found; }
  virtual std::string text(std::string found) { return found; }
  bool verdict(bool found) { return number(found ? 1 : 0) != 0; }
  // Records or replays the result of a comparison. Returns -1, 0 or 1 by the sign of `found`.
  int order(int found) { return static_cast<int>(number(found < 0 ? 0 : found == 0 ? 1 : 2)) - 1; }

 private:
  friend class OrderedSection;
  virtual void enter() {}
  virtual void leave() {}
};

inline ReplayHook& no_replay_hook() {
  static ReplayHook none;
  return none;
}

// While a world records, one thread at a time is in a section, and a replay repeats their order. Sections nest. An io::Disk call leaves the
// section until it returns, so no thread waits for another's I/O. A section is not a lock: without a recording it does nothing.
class OrderedSection {
 public:
  explicit OrderedSection(ReplayHook& replay_hook) : replay_hook_(replay_hook) { replay_hook_.enter(); }
  OrderedSection(const OrderedSection&) = delete;
  OrderedSection& operator=(const OrderedSection&) = delete;
  ~OrderedSection() { replay_hook_.leave(); }

 private:
  ReplayHook& replay_hook_;
};

}  // namespace io
