// io/confirmed_read.h: reads that are repeated before their result is believed (docs/internals/fault-model.md, "Misreads").
//
// One read can be short, wrong or refused although the disk holds the right bytes. Acting on it could discard a sound store, or cut off
// the end of a WAL.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "io/disk.h"
#include "io/replay_hook.h"

namespace io::inline lockstep_internal {

// Use it for bytes with a checksum. `read_and_verify(is_repeat)` is repeated while it fails as `damaged`, so that error means that the
// damage is on the disk. A repeat must use PageFile::read(), not read_at_once().
template <typename ReadAndVerify>
auto confirm_damage(const ReadAndVerify& read_and_verify) {
  constexpr int kRepeatsMax = 2;
  auto result = read_and_verify(false);
  for (int repeat = 0; repeat < kRepeatsMax; ++repeat) {
    if (result.has_value() || result.error().code != base::Code::damaged) break;
    result = read_and_verify(true);
  }
  return result;
}

// Reads as PageFile::read() does, but repeats each piece until two reads in a row agree, and fails as `io` if they never do. Use it for
// bytes that are copied unverified, or whose mismatch would count as the end of a log. Requires: no other thread writes those bytes.
inline base::Result<std::size_t> read_confirmed(PageFile& file, std::uint64_t offset, std::span<std::byte> into,
                                                ReplayHook& replay_hook = no_replay_hook()) {
  constexpr std::size_t kPieceBytes = 256U << 10U;  // both copies stay in the CPU's cache
  constexpr int kComparisonsMax = 4;
  std::string earlier;
  for (std::size_t done = 0; done < into.size(); done += kPieceBytes) {
    const std::span<std::byte> piece = into.subspan(done, std::min(kPieceBytes, into.size() - done));
    for (int comparisons = 0;; ++comparisons) {
      base::Result<std::size_t> count = confirm_damage([&](bool /*is_repeat*/) { return file.read(offset + done, piece); });
      if (!count) return count;
      const std::string_view bytes = base::as_text(piece.first(*count));
      if (comparisons > 0 && replay_hook.verdict(bytes == earlier)) break;
      if (comparisons == kComparisonsMax) {
        return base::fail(base::Code::io, "repeated reads of a file at offset " + std::to_string(offset + done) +
                                              " return different bytes; check this machine's disk and memory");
      }
      earlier = bytes;
    }
    if (earlier.size() < piece.size()) return done + earlier.size();
  }
  return into.size();
}

}  // namespace io
