// core/etcd/backup/record_sink.h: the interface that receives a backup's records, bucket by bucket, in file order.
#pragma once

#include <cstddef>
#include <string_view>

namespace etcd::inline lockstep_internal {

class RecordSink {
 public:
  virtual void begin_bucket(std::string_view name) = 0;
  // `value` is empty when the rows are read without their values; `value_bytes` is right in any case.
  virtual void add(std::string_view key, std::string_view value, std::size_t value_bytes) = 0;
  virtual void end_bucket() = 0;
  // It wants to get rid of something first.
  virtual bool is_full() const { return false; }

 protected:
  ~RecordSink() = default;
};

}  // namespace etcd
