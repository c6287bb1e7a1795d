// core/etcd/state/entry_run.h: a log entry that may change any number of keys, over as many turns as it takes.
//
//   changing -> answering -> ending -> over
//            \-> abandoning -> over       it is refused, and nothing has happened
//
// Until it is over nobody else sees anything of it (storage/mvcc/store.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/limits.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/off_loop.h"
#include "core/etcd/state/response_parts.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd {

// What such an entry does.
class KeyEntry {
 public:
  virtual ~KeyEntry() = default;
  // One slice of it. A refusal or an error is its end. Requires: an entry of the store is open, and !is_changed().
  virtual base::Result<Refusal> change(const io::Slice& slice) = 0;
  virtual bool is_changed() const = 0;
  // Readers see the changes: what else the entry does. At once.
  virtual void end() {}
  // Of so many pieces that to free them takes longer than a turn may.
  virtual bool is_large() const { return false; }

  ResponseParts response;  // complete when is_changed(); empty when nobody waits
};

class EntryRun {
 public:
  // Both outlive it.
  EntryRun(OffLoop& off_loop, const Limits& limits) : off_loop_(off_loop), limits_(limits) {}
  const Limits& limits() const { return limits_; }

  // Nothing is done yet. Requires: !is_open().
  void begin(mvcc::Store& store, std::unique_ptr<KeyEntry> entry);
  bool is_open() const { return entry_ != nullptr; }
  // One slice; to be called again, on later turns, until !is_open(). apply_kv.h says what becomes of `answer`, which is the same each time.
  // An error is the disk's, and the end.
  base::Status run(const io::Slice& slice, std::string* answer);
  // The store is of no further use.
  void leave();

  // Why the last entry had no effect, of any kind of entry, whether somebody waits for it or not.
  void note_refusal(ErrorId why) { refused_ = why; }
  void forget_refusal() { refused_.reset(); }
  const Refusal& refusal() const { return refused_; }

 private:
  enum class Stage : std::uint8_t { changing, answering, ending, abandoning };

  base::Status change(const io::Slice& slice);
  void answer_some(std::string* answer);
  void end_some(const io::Slice& slice, bool has_whole_slice);

  OffLoop& off_loop_;
  const Limits& limits_;
  mvcc::Store* store_ = nullptr;
  std::unique_ptr<KeyEntry> entry_;
  Stage stage_ = Stage::changing;
  Refusal refused_;                 // stays when the entry is over
  std::vector<std::string> parts_;  // answering: of the response,
  std::size_t next_part_ = 0;       // and which of them comes next
};

}  // namespace etcd
