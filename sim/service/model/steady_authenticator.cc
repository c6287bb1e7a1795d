#include "sim/service/model/steady_authenticator.h"

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/service/model/execution.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The headers of a call cannot be listed. So it remembers which header the authenticator has read after which values.
class AuthenticatorMemory {
 public:
  explicit AuthenticatorMemory(lockstep::ServiceFactory make_service) : make_service_(std::move(make_service)) {}

  lockstep::Result<std::string> authenticate_or_recall(const lockstep::Metadata& metadata) {
    Values values = {std::string(metadata.certificate_name)};
    while (next_headers_.contains(values)) values.emplace_back(metadata.get(next_headers_.at(values)));
    if (const auto known = results_.find(values); known != results_.end()) return known->second;

    std::vector<std::string> headers;
    lockstep::Metadata watched([&](std::string_view name) { return metadata.get(headers.emplace_back(name)); });
    watched.certificate_name = metadata.certificate_name;
    // The members' clocks jump, so a token would expire at moments that no oracle can know.
    watched.wall_time += kFirstDate;
    const std::unique_ptr<lockstep::Service> service = make_service_();
    lockstep::Result<std::string> result = (**lockstep::detail::definition_of(*service).authenticator)(watched);

    for (std::size_t read = values.size() - 1; read < headers.size(); ++read) {
      next_headers_[values] = headers[read];
      values.emplace_back(metadata.get(headers[read]));
    }
    return results_[values] = std::move(result);
  }

 private:
  using Values = std::vector<std::optional<std::string>>;  // the certificate's name, and then the headers in the order of their reads

  const lockstep::ServiceFactory make_service_;
  std::map<Values, std::string> next_headers_;
  std::map<Values, lockstep::Result<std::string>> results_;
};

}  // namespace

lockstep::Authenticator steady_authenticator(lockstep::ServiceFactory make_service) {
  return std::bind_front(&AuthenticatorMemory::authenticate_or_recall, std::make_shared<AuthenticatorMemory>(std::move(make_service)));
}

}  // namespace sim::service
