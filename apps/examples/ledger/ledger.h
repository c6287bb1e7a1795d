// apps/examples/ledger/ledger.h: a replicated ledger. A transfer reads two accounts, and writes them and itself.
//
// A request carries many transfers, which share the cost of the call, of consensus and of the disk's sync.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include <lockstep/service.h>

#include "ledger.pb.h"

namespace ledger {

// A handler blocks its member while it runs, so these keep it at a few milliseconds.
inline constexpr int kItemsPerPost = 1000;
inline constexpr std::uint64_t kIdsPerAudit = 1000;

inline bool is_too_large(const Batch& batch) { return batch.accounts_size() + batch.transfers_size() > kItemsPerPost; }
inline lockstep::Error too_large() { return {lockstep::Code::invalid_argument, "a batch may have at most 1000 items; split it"}; }

inline bool is_in_range(const AuditRequest& request, std::uint64_t id) {
  const std::uint64_t count = request.id_count() == 0 ? kIdsPerAudit : std::min<std::uint64_t>(request.id_count(), kIdsPerAudit);
  return id >= request.first_id() && id - request.first_id() < count;
}

inline std::uint64_t nanoseconds_of(const lockstep::Write& at) {
  return static_cast<std::uint64_t>(at.wall_time.time_since_epoch().count());
}

class Ledger : public lockstep::Service {
 public:
  Ledger() : Service("ledger.Ledger") {
    method("Post", &Ledger::post);
    method("Audit", &Ledger::audit);
    method("Sum", &Ledger::sum).long_read();
  }

 private:
  friend struct LedgerSimulation;  // its checks read the tables

  lockstep::Result<Failures> post(lockstep::Write& at, const Batch& batch) {
    if (is_too_large(batch)) return too_large();
    Failures failures;
    for (const Account& account : batch.accounts()) {
      if (!create(account, nanoseconds_of(at))) failures.add_accounts(account.id());
    }
    for (const Transfer& transfer : batch.transfers()) {
      if (!book(transfer, nanoseconds_of(at))) failures.add_transfers(transfer.id());
    }
    return failures;
  }

  bool create(Account account, std::uint64_t now) {
    if (accounts_.contains(account.id())) return false;
    account.clear_debits();
    account.clear_credits();
    account.set_created(now);
    accounts_.put(account.id(), account);
    return true;
  }

  bool book(Transfer transfer, std::uint64_t now) {
    if (transfer.debit_account() == transfer.credit_account() || transfers_.contains(transfer.id())) return false;
    std::optional<Account> debit = accounts_.get(transfer.debit_account());
    std::optional<Account> credit = accounts_.get(transfer.credit_account());
    if (!debit || !credit || debit->currency() != transfer.currency() || credit->currency() != transfer.currency()) return false;

    const std::uint64_t amount = transfer.amount();
    if (amount > UINT64_MAX - debit->debits() || amount > UINT64_MAX - credit->credits()) return false;
    if (debit->must_not_overdraw() && debit->debits() + amount > debit->credits()) return false;

    debit->set_debits(debit->debits() + amount);
    credit->set_credits(credit->credits() + amount);
    transfer.set_created(now);
    accounts_.put(debit->id(), *debit);
    accounts_.put(credit->id(), *credit);
    transfers_.put(transfer.id(), transfer);
    return true;
  }

  Totals audit(const AuditRequest& request) const {
    Totals totals;
    for (const auto& [id, account] : accounts_.from(request.first_id())) {
      if (!is_in_range(request, id)) break;
      add(totals, account);
    }
    for (const auto& [id, transfer] : transfers_.from(request.first_id())) {
      if (!is_in_range(request, id)) break;
      add(totals, transfer);
    }
    return totals;
  }

  Totals sum(const SumRequest&) const {
    Totals totals;
    for (const auto& [id, account] : accounts_) add(totals, account);
    for (const auto& [id, transfer] : transfers_) add(totals, transfer);
    return totals;
  }

  static void add(Totals& totals, const Account& account) {
    totals.set_accounts(totals.accounts() + 1);
    totals.set_debits(totals.debits() + account.debits());
    totals.set_credits(totals.credits() + account.credits());
  }

  static void add(Totals& totals, const Transfer& transfer) {
    totals.set_transfers(totals.transfers() + 1);
    totals.set_amounts(totals.amounts() + transfer.amount());
  }

  lockstep::Table<std::uint64_t, Account> accounts_{this, "accounts"};
  lockstep::Table<std::uint64_t, Transfer> transfers_{this, "transfers"};
};

}  // namespace ledger
