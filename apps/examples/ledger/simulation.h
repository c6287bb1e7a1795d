// apps/examples/ledger/simulation.h: the ledger's workload and checks. Its batches change a few accounts again and again.
#pragma once

#include <cstdint>

#include <lockstep/simulation.h>

#include "apps/examples/ledger/ledger.h"
#include "apps/examples/ledger/model.h"

namespace ledger {

struct LedgerSimulation : lockstep::Simulation<Ledger> {
  static constexpr unsigned kAccounts = 24;
  static constexpr unsigned kTransfers = 1500;
  // A handler that reads more rows from a cold disk takes longer than a turn may.
  static constexpr unsigned kTransfersPerPost = 4;

  LedgerSimulation() {
    model<LedgerModel>();
    action("create", 2, create);
    action("post", 6, post);
    action("audit", 2, [](lockstep::TestClient& client) {
      AuditRequest request;
      request.set_first_id(client.between(0U, 2U) == 0 ? client.between(0U, kTransfers) : client.between(0U, kAccounts));
      request.set_id_count(client.between(1U, 2U));
      static_cast<void>(client.call<Totals>("Audit", request));  // the model knows the response
    });
    action("sum", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<Totals>("Sum", SumRequest())); });
    always("the accounts add up to the transfers", [](const Ledger& ledger) {
      std::uint64_t amounts = 0;
      for (const auto& [id, transfer] : ledger.transfers_) amounts += transfer.amount();
      std::uint64_t debits = 0;
      std::uint64_t credits = 0;
      for (const auto& [id, account] : ledger.accounts_) {
        debits += account.debits();
        credits += account.credits();
      }
      return debits == amounts && credits == amounts;
    });
    sometimes("the ledger has many transfers", [](const Ledger& ledger) { return ledger.transfers_.size() > 100; });
  }

  static void create(lockstep::TestClient& client) {
    Batch batch;
    for (unsigned left = client.between(1U, 12U); left > 0; --left) {
      Account& account = *batch.add_accounts();
      account.set_id(client.between(1U, kAccounts));
      account.set_currency(client.between(0U, 9U) / 9);
      account.set_must_not_overdraw(client.between(0U, 3U) == 0);
    }
    static_cast<void>(client.call<Failures>("Post", batch));
  }

  static void post(lockstep::TestClient& client) {
    Batch batch;
    const unsigned first_id = client.between(1U, kTransfers);
    for (unsigned i = 0, count = client.between(1U, kTransfersPerPost); i < count; ++i) {
      Transfer& transfer = *batch.add_transfers();
      transfer.set_id(first_id + i);
      transfer.set_debit_account(client.between(1U, kAccounts));
      transfer.set_credit_account(client.between(1U, kAccounts));
      transfer.set_amount(client.between(0U, 50U) == 0 ? UINT64_MAX / 2 : client.between(0U, 300U));
    }
    static_cast<void>(client.call<Failures>("Post", batch));
  }
};

}  // namespace ledger
