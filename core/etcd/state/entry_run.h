// core/etcd/state/entry_run.h: applies a log entry that may change any number of keys, over several turns.
//
//   changing -> answering -> ending -> over
//            \-> abandoning -> over       the entry was refused, and has no effect
//
// Readers see none of the entry's changes until it is finished (storage/mvcc/store.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/errors.h"
#include "core/etcd/limits.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/response_parts.h"
#include "core/node/state/off_loop.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

// The work of such an entry.
class KeyEntry {
 public:
  virtual ~KeyEntry() = default;
  // Runs one slice. A refusal or an error ends the entry. Requires: an entry of the store is open, and !is_changed().
  virtual base::Result<Refusal> change(const io::Slice& slice) = 0;
  virtual bool is_changed() const = 0;
  // Called when the changes become visible, to apply the entry's other effects in one step.
  virtual void end() {}
  // Whether freeing this object takes too long for one turn.
  virtual bool is_large() const { return false; }

  ResponseParts response;  // complete when is_changed(); empty if no client is waiting
};

class EntryRun {
 public:
  // Both outlive it.
  EntryRun(node::OffLoop& off_loop, const Limits& limits) : off_loop_(off_loop), limits_(limits) {}
  const Limits& limits() const { return limits_; }

  // Does no work until run(). Requires: !is_open().
  void begin(mvcc::Store& store, std::unique_ptr<KeyEntry> entry);
  bool is_open() const { return entry_ != nullptr; }
  // Runs one slice. Call it again on later turns, with the same `answer` (see apply_kv.h), until !is_open(). A disk error ends the entry.
  base::Status run(const io::Slice& slice, std::string* answer);
  // Drops the entry in progress. The store must not be used afterwards.
  void leave();

  // Records why the last entry had no effect, for every kind of entry, and whether or not a client is waiting.
  void note_refusal(ErrorId why) { refused_ = why; }
  void forget_refusal() { refused_.reset(); }
  const Refusal& refusal() const { return refused_; }

 private:
  enum class Stage : std::uint8_t { changing, answering, ending, abandoning };

  base::Status change(const io::Slice& slice);
  void answer_some(std::string* answer);
  void end_some(const io::Slice& slice, bool has_whole_slice);

  node::OffLoop& off_loop_;
  const Limits& limits_;
  mvcc::Store* store_ = nullptr;
  std::unique_ptr<KeyEntry> entry_;
  Stage stage_ = Stage::changing;
  Refusal refused_;                 // stays when the entry is over
  std::vector<std::string> parts_;  // answering: the parts of the response
  std::size_t next_part_ = 0;       // answering: the next part to copy
};

}  // namespace etcd
