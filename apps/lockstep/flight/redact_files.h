// apps/lockstep/flight/redact_files.h: puts fillers into a copy of a member's files.
//
// Every record stays where it is, so a replay reads and writes the same pages. Checksums are made anew. All that a start does not read
// becomes zeros: free pages, gaps in pages, older copies of pages, and what a recycled segment held before.
#pragma once

#include <algorithm>
#include <span>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/etcd/redaction/placeholder.h"

namespace lockstep {

// Zeros. A hole of a mapped file stays one.
inline void wipe(std::span<char> bytes) {
  std::ranges::replace_if(
      bytes, [](char byte) { return byte != 0; }, '\0');
}

// docs/formats/wal.md
void redact_segment(std::span<char> file, etcd::redaction::Placeholder& placeholder);

// docs/formats/store.md. Either may be empty. An error: intact pages are no b-tree, and the files must not be passed on.
base::Status redact_store(std::span<char> db, std::span<char> wal, base::StoreGeneration generation,
                          etcd::redaction::Placeholder& placeholder);

}  // namespace lockstep
