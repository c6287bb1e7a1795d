// apps/lockstep/flight/redact_files.h: redacts a copy of a member's files by writing placeholders into them.
//
// Every record keeps its position, so a replay reads and writes the same pages. Checksums are recomputed. Everything that a start does not
// read is zeroed: free pages, gaps in pages, older copies of pages, and the previous contents of a recycled segment.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/etcd/redaction/message.h"

namespace lockstep {

// Zeroes the bytes. Skips those that are already zero, so that holes in a mapped file stay holes.
inline void wipe(std::span<char> bytes) {
  std::ranges::replace_if(bytes, [](char byte) { return byte != 0; }, '\0');
}

// Redacts a WAL segment (docs/formats/wal.md).
void redact_segment(std::span<char> file, etcd::redaction::Placeholder& placeholder);

struct StoreFiles {
  std::span<char> db;
  std::span<char> wal;
  std::map<std::uint64_t, std::span<char>> volumes;  // by number
};

// Redacts a store (docs/formats/store.md). Any file may be empty. Fails if intact pages do not form a b-tree; the files must
// then not be shared.
base::Status redact_store(const StoreFiles& files, base::StoreGeneration generation, etcd::redaction::Placeholder& placeholder);

}  // namespace lockstep
