// core/etcd/backup/records_hash.h: the hash by which etcd compares whole databases (backup reference §5).
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/crc32c.h"
#include "core/etcd/backup/record_sink.h"

namespace etcd::inline lockstep_internal {

class RecordsHash final : public RecordSink {
 public:
  void begin_bucket(std::string_view name) override;
  void add(std::string_view key, std::string_view value, std::size_t value_bytes) override;
  void end_bucket() override {}

  std::uint32_t value() const { return sum_.value(); }

 private:
  base::Crc32c sum_;
  bool is_meta_ = false;  // the bucket
};

}  // namespace etcd
