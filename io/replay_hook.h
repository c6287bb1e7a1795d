// io/replay_hook.h: what a replay cannot work out again, and takes from the tape (io/recording).
//
// A tape has fillers in place of passwords and tokens, and an exported one in place of values too. So code that decides by such bytes
// passes its decision through the witness. Code that shares memory with another thread tells the witness when it uses that memory.
//
// This class is the witness of a world that does not record: it returns what it is given. The loop and jobs may call it.
#pragma once

#include <cstdint>
#include <string>

namespace io {

class ReplayHook {
 public:
  virtual ~ReplayHook() = default;

  // A recording keeps `found`, so it must be no secret itself. A replay returns what was kept.
  virtual std::uint64_t number(std::uint64_t found) { return found; }
  virtual std::string text(std::string found) { return found; }
  bool verdict(bool found) { return number(found ? 1 : 0) != 0; }
  // Of a comparison: -1, 0 or 1 by the sign of `found`.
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

// While a world records, one thread at a time is in a section, and a replay repeats their order. Sections nest. A call of io::Disk leaves
// the section while it lasts, so no thread waits for another one's disk. A section is no lock: without a recording it does nothing.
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
