// sim/service/limits/bulk_service.h: the service of the scenario `limits`. Its requests write, read or wait for any number of rows.
//
// It borrows the name and the messages of a service that every simulator links. The key of each request is an encoded Job.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "lockstep/service.h"

namespace sim::service::inline lockstep_internal {

inline constexpr std::string_view kBulkWritePath = "/etcdserverpb.KV/Put";
inline constexpr std::string_view kBulkTakePath = "/etcdserverpb.KV/DeleteRange";
inline constexpr std::string_view kBulkReadPath = "/etcdserverpb.KV/Range";
inline constexpr std::string_view kBulkStreamPath = "/etcdserverpb.KV/RangeStream";

// It concerns the rows `first`, `first + step` and so on, of which there are `count`.
struct Job {
  enum class Kind : std::uint8_t {
    // Writes.
    fill,        // puts the rows, with values of `size`
    overwrite,   // changes those that exist, and keeps their sizes
    erase,       // erases them
    fill_spare,  // as `fill`, but into a table and timers that an upgrade may drop
    add_jobs,    // inserts them into a queue
    add_tokens,  // adds `count` to one row
    // Writes that start a task.
    purge_task,      // erases four rows in five
    overwrite_task,  // overwrites all rows, `count` in each step
    fill_task,       // as `fill`, in one step
    // Takes, which wait for their turn.
    take_job,
    take_token,
    // Reads. Only a stream may use the last one.
    scan,         // looks at each row of the range
    await_rows,   // reads the rows, and waits
    await_range,  // scans the range, and waits
    respond,      // returns `size` bytes
  };

  Kind kind = Kind::fill;
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  std::uint64_t step = 1;
  std::uint64_t size = 0;

  bool has_row(std::uint64_t row) const { return row >= first && (row - first) % step == 0 && (row - first) / step < count; }
  // The request of any method.
  std::string request() const;
};

struct BulkOptions {
  std::size_t key_prefix_bytes = 0;  // that all keys share
  // With either of these, the service has version 2.
  bool rewrites = false;
  bool drops = false;
  // It runs at the start and at the end of each read handler.
  std::function<void(const Job& job, bool is_end)> on_read = [](const Job& /*job*/, bool /*is_end*/) {};
};

std::unique_ptr<lockstep::Service> make_bulk_service(BulkOptions options);
// The number of the row with this key in the table "rows".
std::uint64_t bulk_row_of(std::string_view key);

}  // namespace sim::service
