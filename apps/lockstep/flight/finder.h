// apps/lockstep/flight/finder.h: `lockstep replay --find`, which prints the turns of the requests, responses, entries and log lines that
// contain a text.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "apps/lib/flight/incident/replay_observer.h"
#include "apps/lockstep/flight/etcd_hooks.h"

namespace lockstep {

class Finder final : public flight::ReplayObserver {
 public:
  explicit Finder(std::string wanted) : ReplayObserver(etcd_wording()), wanted_(std::move(wanted)) {}

  void on_event(const io::Event& event) override;
  void on_process(sim::StoryKind what, std::string_view text) override;
  std::string findings() override;  // a message if nothing matched

 private:
  void on_request(const Call& call, std::string_view message) override;
  void on_answer(const Call& call, std::string_view message) override;
  void on_status(const Call& call, const rpc::Status& status) override;
  bool matches(std::string_view text) const { return text.find(wanted_) != std::string_view::npos; }
  void print(const std::string& line);
  void print(const Call& call, const std::string& line);

  const std::string wanted_;
  std::set<std::pair<std::uint64_t, std::uint32_t>> calls_;  // matching calls that are still open
  std::set<base::LogIndex> entries_;                         // matching entries that are not applied yet
  bool has_found_ = false;
};

}  // namespace lockstep
