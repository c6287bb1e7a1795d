#include "core/etcd/backup/backup_writer.h"

#include <utility>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

namespace {

class CountingSink final : public RecordSink {
 public:
  explicit CountingSink(bbolt::FileWriter& writer) : writer_(writer) {}
  void begin_bucket(std::string_view name) override { writer_.begin_bucket(name); }
  void add(std::string_view key, std::string_view /*value*/, std::size_t value_bytes) override { writer_.count(key, value_bytes); }
  void end_bucket() override { writer_.end_bucket(); }

 private:
  bbolt::FileWriter& writer_;
};

class WritingSink final : public RecordSink {
 public:
  WritingSink(bbolt::FileWriter& writer, const std::string& pages, std::size_t bytes) : writer_(writer), pages_(pages), bytes_(bytes) {}
  void begin_bucket(std::string_view name) override { writer_.begin_bucket(name); }
  void add(std::string_view key, std::string_view value, std::size_t value_bytes) override {
    ASSERT(value.size() == value_bytes);
    writer_.add(key, value);
  }
  void end_bucket() override { writer_.end_bucket(); }
  bool is_full() const override { return pages_.size() >= bytes_; }

 private:
  bbolt::FileWriter& writer_;
  const std::string& pages_;
  const std::size_t bytes_;
};

}  // namespace

BackupWriter::BackupWriter(sqlite::Backend& backend, const BackupMoment& moment, std::uint64_t records_at_once, const Limits& limits)
    : records_(backend, moment, limits.backup_sorted_leases),
      records_at_once_(records_at_once),
      writer_(std::make_unique<bbolt::FileWriter>()) {
  records_.restart(WithValues::no);
}

base::Result<bool> BackupWriter::measure_some(sqlite::Rows& rows, std::size_t /*bytes*/) {
  ASSERT(!is_measured_);
  CountingSink sink(*writer_);
  base::Result<bool> has_more = records_.run(rows, sink, records_at_once_);
  if (!has_more || *has_more) return has_more;
  shape_ = writer_->finish();
  is_measured_ = true;
  return false;
}

base::Result<bool> BackupWriter::write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) {
  ASSERT(is_measured_);
  if (!std::exchange(has_begun_, true)) {
    records_.restart(WithValues::yes);
    writer_ = std::make_unique<bbolt::FileWriter>(shape_, pages_);
  }
  WritingSink sink(*writer_, pages_, bytes);
  base::Result<bool> has_more = records_.run(rows, sink, records_at_once_);
  if (!has_more) return has_more;
  if (const base::Status verified = *has_more ? base::Status() : rows.verify(); !verified) return base::fail(verified.error());
  if (!*has_more) writer_->finish();  // which checks that it is the file that was measured
  sum_.add(pages_);
  out.append(pages_);
  pages_.clear();
  return has_more;
}

}  // namespace etcd
