// storage/sqlite/page.h: the checksum at the end of every page of the database file (docs/formats/store.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "core/base/ids.h"

namespace sqlite::inline lockstep_internal {

inline constexpr std::size_t kPageBytes = 8192;
inline constexpr std::size_t kPageReservedBytes = 16;  // a u64 checksum, then eight zeros
inline constexpr std::size_t kPageContentBytes = kPageBytes - kPageReservedBytes;
inline constexpr std::size_t kWalHeaderBytes = 32;
inline constexpr std::size_t kWalFrameBytes = kPageBytes + 24;  // of `db-wal`: a header and a page (SQLite file format, §4.1)
inline constexpr std::size_t kFileHeaderBytes = 100;  // of SQLite, at the start of page 1
inline constexpr std::uint32_t kFormatVersion = 4;
inline constexpr std::uint32_t kFormatVersionWithoutPacks = 3;    // until the first pack
inline constexpr std::uint32_t kFormatVersionWithoutVolumes = 2;  // until the first reference to one
inline constexpr std::size_t kFormatVersionOffset = 60;  // of SQLite's `user_version` in page 1, a u32
inline constexpr std::uint32_t kApplicationId = 0x4C4B5354;  // "LKST"

using Page = std::span<std::byte, kPageBytes>;
using ConstPage = std::span<const std::byte, kPageBytes>;

// Pages count from 1, as SQLite counts them.
struct PageNumber {
  std::uint64_t value = 1;
};

// Writes the reserved bytes of a page on its way to the file.
void seal(Page page, PageNumber number, base::StoreGeneration generation);

// True when the reserved bytes are those that seal() would write.
bool is_sealed(ConstPage page, PageNumber number, base::StoreGeneration generation);

// What SQLite sees of the reserved bytes: zeros.
void clear_seal(Page page);

// Whether the first kFileHeaderBytes of a file are those of a store. It compares only fields that never change after the creation, so no
// torn write can make it false.
bool is_store_header(std::span<const std::byte> header);

// A torn write can leave any number here, so believe it only on a page that matches its checksum.
std::uint32_t format_version_of(ConstPage first_page);

}  // namespace sqlite
