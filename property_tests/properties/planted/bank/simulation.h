// property_tests/properties/planted/bank/simulation.h: the bank's workload and checks. It has no model.
#pragma once

#include <cstdint>
#include <string>

#include <lockstep/simulation.h>

#include "property_tests/properties/planted/bank/bank.h"

namespace bank {

struct BankSimulation : lockstep::Simulation<Bank> {
  BankSimulation() {
    action("open", 2, [](lockstep::TestClient& client) {
      OpenRequest request;
      request.set_account(client.pick({"a", "b", "c"}));
      static_cast<void>(client.call<Statement>("Open", request));
    });
    action("deposit", 2, [](lockstep::TestClient& client) {
      DepositRequest request;
      request.set_account(account(client));
      request.set_amount(client.between(0U, 60U));
      static_cast<void>(client.call<Statement>("Deposit", request));
    });
    action("transfer", 5, transfer);
    action("balance", 2, [](lockstep::TestClient& client) {
      const lockstep::Result<Statement> all = client.call<Statement>("Balance", BalanceRequest());
      if (!all) return;
      std::uint64_t& seen = client.memory<std::uint64_t>();
      client.check(all->bookings() >= seen, "the number of bookings never falls");
      seen = all->bookings();
    });
    always("the balances add up to the deposits", [](const Bank& bank) {
      std::uint64_t rest = bank.total_.get();
      for (const auto& [name, balance] : bank.balances_) {
        if (balance > rest) return false;
        rest -= balance;
      }
      return rest == 0;
    });
    sometimes("all accounts are open", [](const Bank& bank) { return bank.balances_.size() == 3; });
  }

  static std::string account(lockstep::TestClient& client) { return client.pick({"a", "b", "c", "never-opened"}); }

  // Tries about half of the source's balance, or all of it, or a little more.
  static void transfer(lockstep::TestClient& client) {
    BalanceRequest source;
    source.set_account(account(client));
    const lockstep::Result<Statement> before = client.call<Statement>("Balance", source);
    TransferRequest request;
    request.set_source(source.account());
    request.set_target(account(client));
    request.set_amount((before ? before->lines(0).balance() : 0) / client.between(1U, 2U) + client.between(0U, 1U));
    static_cast<void>(client.call<Statement>("Transfer", request));
  }
};

}  // namespace bank
