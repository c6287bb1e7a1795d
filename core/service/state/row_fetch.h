// core/service/state/row_fetch.h: fetches the *cold* rows of one call, which the loop could read only by waiting for the disk.
//
//   idle -> a run of the handler wants rows, and is abandoned -> fetching -> idle, and the handler runs again
//
// A scan wants as many further rows as its run has read, so the number of runs grows with the logarithm of its length.
//
// Invariant: a call makes progress. It reads a row that was fetched for it, whatever that takes, and any row after `abandoned_runs_max` runs.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/batch_limits.h"
#include "io/budget.h"
#include "io/callback.h"
#include "lockstep/definition.h"
#include "storage/sqlite/backend.h"

namespace service::inline lockstep_internal {

class Tables;

class RowFetch {
 public:
  // Where the scan that has met a cold row stands.
  struct Scan {
    lockstep::detail::TableId table = 0;  // the row's own, or that of an index's entries
    std::string_view key;
    lockstep::detail::Seek onward = lockstep::detail::Seek::after;
    std::string (*key_in)(std::string_view entry) = nullptr;  // set for an index
    std::size_t read_count = 0;                               // of the rows in this run
  };

  // `limits` outlives it. `on_fetched` must not run the handler itself.
  RowFetch(const Limits& limits, io::Callback on_fetched) : limits_(limits), on_fetched_(on_fetched) {}

  // Call it within a run. Returns false if the run must read the row now. Requires: the row exists in `tables`.
  bool want(const Tables& tables, lockstep::detail::TableId table, std::string_view key, const std::optional<Scan>& scan,
            io::Budget& budget);
  // Call it after each run. Returns true if that was abandoned, and `on_fetched` follows. Otherwise the next run is a first one.
  bool end_run(sqlite::Backend& backend);
  bool is_fetching() const { return backend_ != nullptr; }
  // Forgets all, and calls nothing.
  void reset();

 private:
  // Each occupies one of the store's threads with a few rows, so that the fetches of all calls take turns.
  struct Part final : sqlite::RowWait {
    explicit Part(RowFetch& its_fetch) : fetch(its_fetch) {}
    void on_row_there() override { fetch.on_part_done(*this); }
    RowFetch& fetch;
  };

  bool begin_part(Part& part);
  void on_part_done(Part& part);

  const Limits& limits_;
  const io::Callback on_fetched_;
  std::uint64_t abandoned_count_ = 0;
  std::vector<std::uint64_t> wanted_;   // by their IDs; during the fetch, those that no part has taken, sorted
  std::vector<std::uint64_t> fetched_;  // sorted
  sqlite::Backend* backend_ = nullptr;  // during the fetch
  std::array<Part, 4> parts_ = {Part(*this), Part(*this), Part(*this), Part(*this)};
  std::size_t part_rows_ = 0;
  std::size_t busy_count_ = 0;
};

}  // namespace service
