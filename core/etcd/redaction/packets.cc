#include "core/etcd/redaction/packets.h"

#include <algorithm>

namespace etcd::redaction::inline lockstep_internal {

void SnapshotRedactor::feed(std::span<char> bytes) {
  while (!bytes.empty()) {
    switch (stage_) {
      case Stage::value:
        value_.feed(take_front(bytes, left_));
        if (left_ == 0) stage_ = Stage::bucket;
        break;
      case Stage::bucket: {
        const Schema schema = schema_of_bucket(take_byte(bytes));
        value_.begin(schema);
        left_ = schema == Schema::key_row ? 24 : 8;  // the id, and of a key the revision; at the end the count of rows
        shift_ = 0;
        stage_ = Stage::place;
        break;
      }
      case Stage::place:
        take_front(bytes, left_);
        if (left_ == 0) stage_ = Stage::size;
        break;
      case Stage::size:
        left_ |= std::uint64_t{take_byte(bytes)} << shift_;
        shift_ += 8;
        if (shift_ == 32) stage_ = Stage::value;
        break;
    }
  }
}

void PacketRedactor::begin_message() {
  stage_ = Stage::seal;
  left_ = 8;
}

void PacketRedactor::feed(std::span<char> bytes) {
  while (!bytes.empty()) {
    switch (stage_) {
      case Stage::seal:
        take_byte(bytes);
        stage_ = Stage::checksum;
        break;
      case Stage::checksum:
        std::ranges::fill(take_front(bytes, left_), '\0');
        if (left_ == 0) stage_ = Stage::tag;
        break;
      case Stage::tag: on_tag(take_byte(bytes) >> 3U); break;
      case Stage::length:
        if (take_byte(bytes) < 0x80U) stage_ = Stage::body;
        break;
      case Stage::body:
        if (body_ != nullptr) body_->feed(bytes);
        return;
    }
  }
}

void PacketRedactor::on_tag(unsigned field) {
  constexpr unsigned kPart = 3;
  constexpr unsigned kFirstOfPieces = 5;
  constexpr unsigned kSnapshotEnd = 8;
  stage_ = Stage::length;
  if (field >= kFirstOfPieces) {
    body_ = field == kSnapshotEnd ? nullptr : &snapshot_;
    return;
  }
  if (!is_in_parts_) message_.begin_message();
  is_in_parts_ = field == kPart;
  body_ = &message_;
}

}  // namespace etcd::redaction
