// core/etcd/redaction/packets.h: redacts the entries and snapshots that a peer sends (docs/formats/peer.md, snapshot.md).
#pragma once

#include <cstdint>
#include <span>

#include "core/etcd/redaction/message.h"

namespace etcd::redaction::inline lockstep_internal {

class SnapshotRedactor final : public io::Redactor {
 public:
  explicit SnapshotRedactor(Placeholder& placeholder) : value_(placeholder, Schema::none) {}
  void feed(std::span<char> bytes) override;

 private:
  static constexpr std::uint64_t kHeaderBytes = 64;
  enum class Stage : std::uint8_t { value, bucket, place, size };

  FieldRedactor value_;  // the header passes as a value without a schema
  Stage stage_ = Stage::value;
  std::uint64_t left_ = kHeaderBytes;
  unsigned shift_ = 0;
};

// Checksums become zeros, because they would leak the redacted bytes. The replay hook records whether each was valid.
class PacketRedactor final : public MessagesRedactor {
 public:
  explicit PacketRedactor(Placeholder& placeholder) : message_(placeholder, Schema::raft_message), snapshot_(placeholder) {}
  void begin_message() override;
  void feed(std::span<char> bytes) override;

 private:
  enum class Stage : std::uint8_t { seal, checksum, tag, length, body };
  void on_tag(unsigned field);

  FieldRedactor message_;
  SnapshotRedactor snapshot_;
  Stage stage_ = Stage::seal;
  std::uint64_t left_ = 0;        // the bytes of the checksum that are still to come
  io::Redactor* body_ = nullptr;  // null: it stays as it is
  bool is_in_parts_ = false;
};

}  // namespace etcd::redaction
