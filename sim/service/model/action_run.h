// sim/service/model/action_run.h: one run of a line's action, for any kind of client: simulated, real, or without a cluster.
//
// Each next() runs the action from its start, and gives it the recorded results (lockstep/test_client.h).
#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/rpc/status.h"
#include "lockstep/test_client.h"
#include "sim/service/model/call.h"
#include "sim/service/model/line.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

// Lasts over all actions of one client.
struct ClientMemory {
  std::uint32_t number = 0;
  std::string caller = {};
  std::list<std::any> objects = {};
};

class ActionRun final : private lockstep::TestClient {
 public:
  static constexpr std::string_view kName = "actions";
  static constexpr std::string_view kPromise = "the checks in the workload's actions hold";

  // The action has ended, or makes a call, or sleeps. Reading a message of a stream counts as a call.
  using Step = std::variant<std::monostate, Call, base::Duration>;

  // `number` is unique among this client's runs. All references outlive it. Requires: !line.is_noop().
  ActionRun(const Workload& workload, Line line, std::uint32_t number, ClientMemory& memory, Findings& findings, Counts& counts);

  // After a call, on_result() must come first.
  Step next();
  // `is_known`: the status is the handler's.
  void on_result(const rpc::Status& status, std::string response, bool is_known);
  // Call it instead of on_result() for a stream that has ended with the status OK.
  void on_stream_end();

  // The operation that a failed check refers to.
  std::optional<OperationName> subject;

 private:
  struct Past {
    std::string what;  // the method and the request; empty for a sleep
    std::optional<lockstep::Error> error = {};
    std::string response = {};
    bool is_unknown = false;
    bool is_end = false;
  };
  class Source;

  std::optional<lockstep::Error> call_into(std::string_view method, const google::protobuf::Message& request,
                                           google::protobuf::Message& response, std::optional<lockstep::Duration> timeout,
                                           bool is_stale) override;
  std::unique_ptr<lockstep::detail::StreamSource> open_stream(std::string_view method, const google::protobuf::Message& request,
                                                              const google::protobuf::Message& response) override;
  void set_metadata(std::string name, std::string value) override;
  bool is_unknown() const override { return is_unknown_; }
  void sleep(lockstep::Duration time) override;
  std::uint64_t draw(std::optional<std::uint64_t> max) override;
  std::string unique() override;
  std::uint32_t number() const override { return memory_.number; }
  std::list<std::any>& objects() override { return objects_; }
  void check(bool holds, std::string_view what) override;
  void reached(std::string_view probe) override;

  Call make_call(std::string_view method, const google::protobuf::Message& request, const google::protobuf::Message& response,
                 bool is_stream);
  // Sets `response` unless the result is an error or the end of a stream.
  const Past& perform(Call call, std::optional<lockstep::Duration> timeout, google::protobuf::Message& response);
  // Returns the recorded step, or leaves the action with a new one.
  const Past& take_step(std::string what, Step step);
  void report(const std::string& problem);
  [[noreturn]] void fail(const std::string& problem);

  const Workload& workload_;
  const Line line_;
  const std::uint32_t number_;
  ClientMemory& memory_;
  Findings& findings_;
  Counts& counts_;
  std::vector<Past> past_;
  std::string last_call_;  // as text, with its result

  // These fields describe the current execution of the action.
  std::size_t position_ = 0;  // in `past_`
  std::uint64_t draw_count_ = 0;
  std::uint64_t unique_count_ = 0;
  std::uint32_t stream_count_ = 0;
  ::service::ClientMetadata metadata_;
  bool is_unknown_ = false;
  std::list<std::any> objects_;
  std::optional<Step> left_at_;
};

}  // namespace sim::service
