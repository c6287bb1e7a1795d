// sim/service/scenario/describer.h: describes a service's messages, log entries and rows for the report of a run, in protobuf text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/service/oracles/oracle.h"
#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

class ServiceDescriber final : public RunDescriber {
 public:
  // `oracle` outlives it.
  explicit ServiceDescriber(ServiceOracle& oracle) : oracle_(oracle) {}

  // Returns null unless the run is reported.
  OperationListener* listener() const { return listener_; }

  void tell(OperationListener& listener) override {
    listener_ = &listener;
    oracle_.report_to(listener);
  }
  std::string message_words(std::string_view path, bool is_answer, std::string_view message) const override;
  std::string state_words(base::LogIndex applied) const override;
  std::string entry_words(base::LogIndex index) const override;
  std::optional<OperationName> asked_by(base::LogIndex index) const override { return oracle_.asked_by(index); }
  std::string_view promise(std::string_view oracle) const override;

 private:
  ServiceOracle& oracle_;
  OperationListener* listener_ = nullptr;
};

}  // namespace sim::service
