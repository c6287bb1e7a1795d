// apps/lib/simulation/unit_run.h: the engine of lockstep::TestService, on the simulator's reference.
//
// unit_run_calls.cc has its calls and streams, and unit_run.cc has everything else.
//
// Invariant: between two of its public functions, no waiting call has been woken and not yet run again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockstep/test_service.h"
#include "sim/service/model/reference.h"

namespace simulation::inline lockstep_internal {

class UnitRun final : public lockstep::detail::TestEngine, public std::enable_shared_from_this<UnitRun> {
 public:
  using Message = google::protobuf::Message;
  using TestRequest = lockstep::detail::TestRequest;

  // Prints the reference's warnings.
  ~UnitRun() override;

  std::shared_ptr<Slot> start(std::string_view method, TestRequest request, const Message& response) override;
  std::unique_ptr<lockstep::detail::StreamSource> open(std::string_view method, TestRequest request, const Message& response) override;
  void set_caller(std::optional<std::string> caller) override { caller_ = std::move(caller); }
  void set_metadata(std::string name, std::string value) override;

  lockstep::Time now() const override { return reference_->moment.now; }
  void advance(lockstep::Duration time) override;
  std::size_t run_tasks(std::optional<std::size_t> steps_max) override;
  // Its first call founds the service.
  void upgrade(lockstep::ServiceFactory make_service) override;

  std::vector<Request> requests(const std::string& outbox, Type type) override;
  lockstep::Result<std::string> call_delivery_function(const std::string& outbox, std::size_t position) override;
  void end_attempt(const std::string& outbox, std::size_t position, Type type, const lockstep::Result<std::string>& response) override;

  std::vector<std::pair<std::string, std::string>> rows(const std::string& table, Type key, Type value) override;
  void read(const std::function<void(const lockstep::Service&)>& reader) override;
  std::string history() const override;

 private:
  // This limits the task steps, timers or skips in a row. Only one that never ends has more.
  static constexpr std::size_t kEndlessSteps = 100'000;

  class Source;
  struct WaitingCall {
    sim::service::Call call;
    std::weak_ptr<Slot> slot;
    std::string condition = {};  // empty: any change wakes it
    bool is_woken = true;
  };

  lockstep::Result<sim::service::Call> make_call(std::string_view method, TestRequest request, const Message& response, bool is_stream);
  lockstep::Result<std::string> authenticate() const;
  sim::service::Execution perform(sim::service::Call call);
  void wake(const sim::service::Execution& step);
  void run_woken_calls();
  void end_step(const sim::service::Execution& step);

  void reach_version(std::uint32_t version);
  void prepare_drop(const lockstep::detail::Drop& drop);
  std::optional<std::pair<std::string, std::string>> next_task() const;
  void fire(const std::string& table, const std::string& key);
  void set_time(lockstep::Time time);
  const sim::service::Table& rows_of(const std::string& table) const;
  const lockstep::detail::OutboxDefinition& outbox_named(const std::string& name) const;
  const sim::service::Table::value_type& request_at(const std::string& outbox, std::size_t position) const;
  Request request_in(const std::string& row_value);
  const sim::service::Definition& definition() const { return releases_.back().definition(); }
  void check_findings() const;
  [[noreturn]] void fail(const std::string& why) const;

  std::list<sim::service::Workload> releases_;  // open calls and streams may point into earlier ones
  lockstep::ServiceFactory make_service_;
  std::unique_ptr<lockstep::Service> outside_;  // has the user's own authenticator and delivery functions
  sim::Findings findings_;
  sim::service::Counts counts_;
  std::unique_ptr<sim::service::Reference> reference_;
  std::deque<std::string> history_;

  std::optional<std::string> caller_;
  service::ClientMetadata metadata_;
  std::list<WaitingCall> waiting_;                 // oldest first
  std::map<std::string, std::uint32_t> attempts_;  // that have ended, by Delivery::key
  std::pair<std::string, std::string> last_task_;  // the table and key of the last step
};

}  // namespace simulation
