// core/etcd/blanking/packets.h: blanks what another member sends: entries and snapshots (docs/formats/peer.md, snapshot.md).
#pragma once

#include <cstdint>
#include <span>

#include "core/etcd/blanking/message.h"

namespace etcd::blanking {

class SnapshotBlanker final : public io::Blanker {
 public:
  explicit SnapshotBlanker(Filler& filler) : value_(filler, Schema::none) {}
  void feed(std::span<char> bytes) override;

 private:
  static constexpr std::uint64_t kHeaderBytes = 64;
  enum class Stage : std::uint8_t { value, bucket, place, size };

  FieldBlanker value_;  // the header passes as a value without a schema
  Stage stage_ = Stage::value;
  std::uint64_t left_ = kHeaderBytes;
  unsigned shift_ = 0;
};

// Checksums become zeros: they would tell something of what was blanked. The witness has whether each was right.
class PacketBlanker final : public MessagesBlanker {
 public:
  explicit PacketBlanker(Filler& filler) : message_(filler, Schema::raft_message), snapshot_(filler) {}
  void begin_message() override;
  void feed(std::span<char> bytes) override;

 private:
  enum class Stage : std::uint8_t { seal, checksum, tag, length, body };
  void on_tag(unsigned field);

  FieldBlanker message_;
  SnapshotBlanker snapshot_;
  Stage stage_ = Stage::seal;
  std::uint64_t left_ = 0;       // of the checksum
  io::Blanker* body_ = nullptr;  // null: it stays as it is
  bool is_in_parts_ = false;
};

}  // namespace etcd::blanking
