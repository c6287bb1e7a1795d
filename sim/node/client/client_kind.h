// sim/node/client/client_kind.h: the interface for one kind of client in a run: its plan lines, oracles and pending requests.
//
// Each client belongs to one kind. A run has one ClientKind for each kind (scenario/node_run.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/log_entry.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/node/config.h"
#include "io/network.h"
#include "io/sim/node.h"
#include "sim/node/client/stock_library.h"
#include "sim/node/client/wait_reporter.h"
#include "sim/plan/plan.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

// The settings that every client receives when its process starts.
struct ClientSetting {
  std::uint32_t client = 0;
  std::vector<io::Address> servers;
  base::Duration request_timeout{};
  std::set<std::uint32_t> broken;         // servers that stay broken in the recovery phase
  OperationListener* listener = nullptr;  // records the run's timeline; may be null
  Machines* machines = nullptr;           // for Machines::on_waited(); may be null
  Library library = Library::own;
  bool speaks_gzip = false;

  WaitReporter waits(std::uint32_t first_member = 0) const { return {machines, client, first_member}; }
};

class ClientKind {
 public:
  virtual ~ClientKind() = default;

  // Is called before anything starts.
  virtual void use(Machines& /*machines*/) {}
  // Stores a plan line of this kind. Returns false for a line of another kind, and Code::invalid for a malformed line of this kind.
  virtual base::Result<bool> take(const Operation& line) = 0;
  // Whether the client has any line of this kind.
  virtual bool has(std::uint32_t client) const = 0;
  // Requires: has(setting.client), or no kind has that client.
  virtual std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) = 0;

  // Turns on what these clients need in a member.
  virtual void configure(node::Config& /*config*/) const {}
  // A member's process is about to start on that machine.
  virtual void on_started(std::uint32_t /*machine*/) {}
  // The application's model has already replayed the entry. `now` is true time, which no member or client can see.
  virtual void on_committed(const base::Entry& /*entry*/, base::Duration /*now*/) {}
  // Each time that a member has applied an entry.
  virtual void on_applied(base::LogIndex /*index*/, const base::Hash128& /*state*/) {}
  virtual void at_end(base::Duration /*now*/) {}
  // See the methods of the same names in sim::SystemUnderTest.
  virtual std::optional<SystemUnderTest::Waiting> unanswered() const { return std::nullopt; }
  virtual std::optional<SystemUnderTest::Waiting> unchanged() const { return std::nullopt; }
  virtual void add_counts(std::map<std::string, std::uint64_t>& /*counts*/) const {}
};

// Appends a client with these lines, which already have its number.
inline void append_client(std::vector<Operation> lines, Plan& plan) {
  std::sort(lines.begin(), lines.end(),
            [](const Operation& a, const Operation& b) { return a.at != b.at ? a.at < b.at : a.number < b.number; });
  plan.operations.insert(plan.operations.end(), lines.begin(), lines.end());
  ++plan.clients;
}

// A client that lives as long as its process.
template <typename Client>
class ClientProgram final : public io::sim::Program {
 public:
  template <typename... Args>
  explicit ClientProgram(io::sim::Node& node, Args&&... args) : client_(node.world(), std::forward<Args>(args)...) {
    client_.start();
  }

 private:
  Client client_;
};

// The lines of each client of one kind, ordered by time. `Line` has a field `at`.
template <typename Line>
class ClientLines {
 public:
  explicit ClientLines(std::uint32_t clients) : parts_(clients) {}
  void add(std::uint32_t client, Line line) { parts_[client].lines.push_back(std::move(line)); }
  const std::vector<Line>& of(std::uint32_t client) const { return parts_[client].lines; }
  bool has(std::uint32_t client) const { return !of(client).empty(); }
  bool has_any() const {
    for (const Part& part : parts_) {
      if (!part.lines.empty()) return true;
    }
    return false;
  }
  // The client sets this flag.
  bool& is_finished(std::uint32_t client) { return parts_[client].is_finished; }

  // The first unfinished client that has lines at or after `from`.
  std::optional<std::uint32_t> unfinished(base::Duration from) const {
    for (std::uint32_t client = 0; client < parts_.size(); ++client) {
      const Part& part = parts_[client];
      if (!part.lines.empty() && part.lines.back().at >= from && !part.is_finished) return client;
    }
    return std::nullopt;
  }

 private:
  struct Part {
    std::vector<Line> lines;
    bool is_finished = false;
  };
  std::vector<Part> parts_;  // by client
};

// A parsed plan line, with its number and its time.
template <typename Line>
struct Scheduled {
  std::uint32_t number = 0;
  base::Duration at{};
  Line line;
};

// Nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
template <typename Line>
using ParsedLine = base::Result<std::optional<Line>>;

// Adapts a parser that sees only the text of a line.
template <typename Line, ParsedLine<Line> (*Parse)(std::string_view)>
ParsedLine<Scheduled<Line>> parse_scheduled(const Operation& line) {
  ParsedLine<Line> parsed = Parse(line.what);
  if (!parsed) return base::fail(parsed.error());
  if (!*parsed) return std::nullopt;
  return Scheduled<Line>{line.number, line.at, std::move(**parsed)};
}

// The base of a kind that takes exactly the lines that its parser recognizes.
template <typename Line>
class ParsingClientKind : public ClientKind {
 public:
  base::Result<bool> take(const Operation& line) final {
    ParsedLine<Line> parsed = parse_(line);
    if (!parsed) return base::fail(parsed.error());
    if (!*parsed) return false;
    lines_.add(line.client, std::move(**parsed));
    return true;
  }
  bool has(std::uint32_t client) const final { return lines_.has(client); }

 protected:
  using Parse = ParsedLine<Line> (*)(const Operation&);
  ParsingClientKind(const Plan& plan, Parse parse) : lines_(plan.clients), parse_(parse) {}

  ClientLines<Line> lines_;

 private:
  const Parse parse_;
};

}  // namespace sim
