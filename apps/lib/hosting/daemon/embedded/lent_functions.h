// apps/lib/hosting/daemon/embedded/lent_functions.h: the functions of the program that are to run as long reads (Member::read()).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "lockstep/definition.h"

namespace hosting::inline lockstep_internal {

// Any thread may use it.
class LentFunctions {
 public:
  using Function = lockstep::detail::LongFunction;

  // `function` lives until take_back(). Returns its ID.
  std::uint64_t lend(const Function& function) {
    const std::lock_guard lock(mutex_);
    loans_[++last_id_] = std::make_shared<Loan>(&function);
    return last_id_;
  }

  // Returns when the function does not run, and never will again.
  void take_back(std::uint64_t id) {
    std::unique_lock lock(mutex_);
    const std::shared_ptr<Loan> loan = std::move(loans_.extract(id).mapped());
    lock.unlock();
    const std::lock_guard has_left(loan->running);
    loan->function = nullptr;
  }

  // Returns an empty function if there is no such loan. The result may outlive the loan, and then does nothing.
  Function find(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    const auto found = loans_.find(id);
    if (found == loans_.end()) return {};
    return [loan = found->second](const lockstep::Service& service, const lockstep::Read& at) {
      const std::lock_guard is_running(loan->running);
      if (loan->function != nullptr) (*loan->function)(service, at);
    };
  }

 private:
  struct Loan {
    explicit Loan(const Function* its_function) : function(its_function) {}
    std::mutex running;
    const Function* function;
  };

  std::mutex mutex_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, std::shared_ptr<Loan>> loans_;
};

}  // namespace hosting
