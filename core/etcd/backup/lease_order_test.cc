#include "core/etcd/backup/lease_order.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/api/lease_record.pb.h"

namespace etcd {

namespace {

// Rows of the bucket `lease` alone.
class LeaseRows final : public sqlite::Rows {
 public:
  explicit LeaseRows(const std::vector<std::int64_t>& ids) {
    for (const std::int64_t id : ids) {
      leasepb::Lease lease;
      lease.set_id(id);
      lease.set_ttl(60);
      rows_.push_back(lease.SerializeAsString());
    }
  }
  base::Status begin(sqlite::Bucket bucket) override {
    CHECK(bucket == sqlite::Bucket::lease);
    next_ = 0;
    ++looks;
    return {};
  }
  base::Result<std::optional<sqlite::RowView>> next() override {
    if (next_ == rows_.size()) return std::optional<sqlite::RowView>();
    const std::size_t at = next_++;
    return std::optional(sqlite::RowView{sqlite::Bucket::lease, at + 1, 0, 0, rows_[at]});
  }
  base::Status begin_sizes(sqlite::Bucket) override { return base::fail(base::Code::invalid, "unused"); }
  base::Result<std::optional<sqlite::RowSize>> next_size() override { return base::fail(base::Code::invalid, "unused"); }

  int looks = 0;

 private:
  std::vector<std::string> rows_;
  std::size_t next_ = 0;
};

base::Result<std::vector<std::int64_t>> in_order(LeaseOrder order, LeaseRows& rows) {
  std::vector<std::int64_t> out;
  for (;;) {
    const base::Result<std::optional<StoredLease>> lease = order.next(rows);
    if (!lease) return base::fail(lease.error());
    if (!*lease) return out;
    CHECK((*lease)->ttl == 60);
    out.push_back(static_cast<std::int64_t>((*lease)->id));
  }
}

}  // namespace

TEST_CASE("leases come by id, the negative ones last, however many are gathered at once") {
  std::vector<std::int64_t> ids;
  for (std::int64_t i = 1; i <= 100; ++i) ids.push_back(i * 7'919 % 101 - 20);
  ids.erase(std::remove(ids.begin(), ids.end(), 0), ids.end());
  std::vector<std::int64_t> expected = ids;
  std::sort(expected.begin(), expected.end(),
            [](std::int64_t left, std::int64_t right) { return static_cast<std::uint64_t>(left) < static_cast<std::uint64_t>(right); });
  for (const std::size_t at_once : {1U, 2U, 7U, 50U, 99U, 100U, 1000U}) {
    CAPTURE(at_once);
    LeaseRows rows(ids);
    const base::Result<std::vector<std::int64_t>> found = in_order(LeaseOrder(at_once), rows);
    REQUIRE(found.has_value());
    CHECK(*found == expected);
  }
  LeaseRows rows(ids);
  REQUIRE(in_order(LeaseOrder(1000), rows).has_value());
  CHECK(rows.looks == 1);
}

TEST_CASE("without leases there is none, and two of one id are refused") {
  LeaseRows none({});
  CHECK(in_order(LeaseOrder(1000), none)->empty());
  LeaseRows twice({5, 3, 5});
  const base::Result<std::vector<std::int64_t>> found = in_order(LeaseOrder(1000), twice);
  REQUIRE_FALSE(found.has_value());
  CHECK(found.error().code == base::Code::invalid);
}

}  // namespace etcd
