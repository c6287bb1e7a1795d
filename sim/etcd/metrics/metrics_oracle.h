// sim/etcd/metrics/metrics_oracle.h: whether what members say of themselves can be true.
//
//   - a page has the form that Prometheus reads, and buckets of a histogram hold those below them;
//   - what only grows never goes back, and never vanishes, in the life of one process;
//   - nothing is applied that is not committed, and nothing is committed that the log does not have by then;
//   - no part is more than its whole;
//   - the revisions are those that the log had made at the applied entry, and none of its keys is missing.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/verdict.h"

namespace sim::etcd {

class MetricsOracle {
 public:
  static constexpr std::string_view kName = "metrics";
  MetricsOracle(const KvOracle& log, Findings& findings) : log_(log), findings_(findings) {}

  // A process of that machine has begun.
  void on_started(std::uint32_t machine) {
    ++lives_[machine];
    seen_.erase(machine);
  }
  // Which one it is: for a client who asks now.
  std::uint64_t life(std::uint32_t machine) const;
  void on_committed(base::LogIndex index) { committed_ = index; }

  // Asked for in that life. One reader at a time asks a machine.
  void on_page(std::uint32_t machine, std::uint64_t life, std::string_view page, const Subject& subject);

  std::uint64_t count() const { return count_; }

 private:
  using Samples = std::map<std::string, double, std::less<>>;  // by name and labels
  struct Page {
    Samples all;
    std::vector<std::string> growing;  // names of those
    std::string fault;                 // empty: it has the right form
  };

  static Page parse(std::string_view text);
  static std::string fault_in_buckets(std::string_view text);
  static std::string fault_in_parts(const Page& page);
  std::string fault_in_growth(std::uint32_t machine, const Page& page) const;
  std::string fault_in_log(const Page& page) const;

  const KvOracle& log_;
  Findings& findings_;
  base::LogIndex committed_;
  std::map<std::uint32_t, std::uint64_t> lives_;  // by machine
  std::map<std::uint32_t, Samples> seen_;         // what grows, of the last page of this life
  std::uint64_t count_ = 0;
};

}  // namespace sim::etcd
