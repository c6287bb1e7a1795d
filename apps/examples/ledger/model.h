// apps/examples/ledger/model.h: the ledger's rules on ordinary containers. It is the simulator's model, and the benchmark's lower bound.
//
// A real service must not do this: nothing stores, compares or backs up this state, so a restart loses it.
#pragma once

#include <cstdint>  // Debian 12's Abseil needs it, and does not include it

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <deque>

#include <lockstep/service.h>

#include "apps/examples/ledger/ledger.h"

namespace ledger {

class LedgerModel : public lockstep::Service {
 public:
  LedgerModel() : Service("ledger.Ledger") {
    method("Post", &LedgerModel::post);
    method("Audit", &LedgerModel::audit);
    method("Sum", &LedgerModel::sum);
  }

 private:
  struct AccountRow {
    std::uint64_t debits, credits, user_data, created;
    std::uint32_t currency, code;
    bool must_not_overdraw;
  };
  struct TransferRow {
    std::uint64_t debit_account, credit_account, amount, user_data, created;
    std::uint32_t currency, code;
  };

  lockstep::Result<Failures> post(lockstep::Write& at, const Batch& batch) {
    if (is_too_large(batch)) return too_large();
    Failures failures;
    for (const Account& one : batch.accounts()) {
      const AccountRow row{0, 0, one.user_data(), nanoseconds_of(at), one.currency(), one.code(), one.must_not_overdraw()};
      if (!accounts_.try_emplace(one.id(), row).second) failures.add_accounts(one.id());
    }
    for (const Transfer& one : batch.transfers()) {
      if (!book(one, nanoseconds_of(at))) failures.add_transfers(one.id());
    }
    return failures;
  }

  bool book(const Transfer& one, std::uint64_t now) {
    const auto from = accounts_.find(one.debit_account());
    const auto to = accounts_.find(one.credit_account());
    if (from == accounts_.end() || to == accounts_.end() || from == to) return false;
    AccountRow& debit = from->second;
    AccountRow& credit = to->second;
    if (debit.currency != one.currency() || credit.currency != one.currency()) return false;

    const std::uint64_t debits = debit.debits + one.amount();
    const std::uint64_t credits = credit.credits + one.amount();
    const bool has_wrapped = debits < debit.debits || credits < credit.credits;
    if (has_wrapped || (debit.must_not_overdraw && debits > debit.credits)) return false;

    if (!positions_.try_emplace(one.id(), transfers_.size()).second) return false;
    transfers_.push_back({one.debit_account(), one.credit_account(), one.amount(), one.user_data(), now, one.currency(), one.code()});
    debit.debits = debits;
    credit.credits = credits;
    return true;
  }

  Totals audit(const AuditRequest& request) const {
    Totals totals;
    for (std::uint64_t id = request.first_id(); is_in_range(request, id); ++id) {
      if (const auto account = accounts_.find(id); account != accounts_.end()) {
        totals.set_accounts(totals.accounts() + 1);
        totals.set_debits(totals.debits() + account->second.debits);
        totals.set_credits(totals.credits() + account->second.credits);
      }
      if (const auto position = positions_.find(id); position != positions_.end()) {
        totals.set_transfers(totals.transfers() + 1);
        totals.set_amounts(totals.amounts() + transfers_[position->second].amount);
      }
    }
    return totals;
  }

  Totals sum(const SumRequest&) const {
    Totals totals;
    totals.set_accounts(accounts_.size());
    totals.set_transfers(transfers_.size());
    for (const TransferRow& transfer : transfers_) totals.set_amounts(totals.amounts() + transfer.amount);
    totals.set_debits(totals.amounts());
    totals.set_credits(totals.amounts());
    return totals;
  }

  absl::flat_hash_map<std::uint64_t, AccountRow> accounts_;
  absl::flat_hash_map<std::uint64_t, std::size_t> positions_;  // in `transfers_`, by ID
  std::deque<TransferRow> transfers_;
};

}  // namespace ledger
