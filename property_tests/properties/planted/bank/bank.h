// property_tests/properties/planted/bank/bank.h: a bank, whose failing transfers rely on the rollback of their first half.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>

#include <lockstep/service.h>

#include "bank.pb.h"

namespace bank {

class Bank : public lockstep::Service {
 public:
  Bank();

 private:
  friend struct BankSimulation;  // its checks read the tables
  using Result = lockstep::Result<Statement>;

  Result open(lockstep::Write& at, const OpenRequest& request);
  Result deposit(lockstep::Write& at, const DepositRequest& request);
  Result transfer(lockstep::Write& at, const TransferRequest& request);
  Result balance(const BalanceRequest& request) const;

  // Completes a deposit or a transfer.
  Result credit(const std::string& account, std::uint64_t amount, std::initializer_list<std::string> shown);
  Statement statement(std::initializer_list<std::string> accounts) const;

  lockstep::Table<std::string, std::uint64_t> balances_{this, "balances"};
  lockstep::Value<std::uint64_t> total_{this, "total"};  // of all balances, so that none can overflow
  lockstep::Value<std::uint64_t> bookings_{this, "bookings"};
};

}  // namespace bank
