// Property: etcd's state machine responds to each entry as the model does, and changes nothing else.
// Method: a rapidcheck state test without a cluster. The whole state in memory is compared after each entry, and the rows at each restart.
#include <doctest/doctest.h>
#include <rapidcheck/state.h>

#include <algorithm>
#include <ostream>
#include <string>

#include "core/api/short_text.h"
#include "core/base/text.h"
#include "core/etcd/kv/txn_validation.h"
#include "core/etcd/state/range_scan.h"
#include "core/etcd/testing/test_machine.h"
#include "property_tests/property.h"
#include "sim/etcd/kv/store_oracle.h"
#include "sim/etcd/model/difference.h"
#include "sim/etcd/model/txn_model.h"
#include "sim/etcd/model/validation_model.h"
#include "sim/etcd/state/state_requests.h"

namespace sim::etcd {
namespace {

std::uint64_t pick_below(std::uint64_t count) { return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::uint64_t>(0, count)); }

// The real state machine. It has a reference of its own, which saves copying rapidcheck's for each entry.
class CheckedMachine final : private sqlite::RowWork {
 public:
  explicit CheckedMachine(std::uint64_t slice_steps_max) : fixture_(slice_steps_max) {}

  void apply(const StateEntry& entry) {
    const ExpectedResponse expected = reference_.apply(entry);
    const std::string command = static_cast<char>(entry.kind) + entry.message;
    std::string response;
    auto effect = machine().apply({{base::Term(1), reference_.index}, {1, entry.user, entry.auth_revision}, command}, &response);
    while (effect && machine().is_within_entry()) effect = machine().go_on(&response);
    RC_ASSERT(effect.has_value() && !response.empty());
    const std::string rest = response.substr(1);
    if (response.front() == 0) {
      RC_ASSERT(expected.errors.empty());
      RC_ASSERT(comparable(entry.kind, rest) == expected.message);
    } else {
      const auto is_it = [&rest](::etcd::ErrorId error) { return ::etcd::to_status(error).message == rest; };
      if (std::none_of(expected.errors.begin(), expected.errors.end(), is_it)) RC_FAIL("unexpected error: " + rest);
    }
    check_state();
  }

  // Applies `meanwhile` after the first slice.
  void read(const etcdserverpb::RangeRequest& request, const ::etcd::ScanBudget& budget, const std::vector<StateEntry>& meanwhile = {}) {
    const Model& model = reference_.model;
    ::etcd::RangeScan scan;
    const ::etcd::Refusal refused = scan.begin(machine().store(), request, machine().store().current());
    const bool is_readable = request.revision() == 0 || (request.revision() >= model.compacted() && request.revision() <= model.revision());
    RC_ASSERT(refused.has_value() != is_readable);
    const std::int64_t revision = request.revision() == 0 ? model.revision() : request.revision();
    etcdserverpb::RangeResponse expected;
    std::string bytes;
    const auto is_slice_served = [&] {
      const base::Result<::etcd::Refusal> slice = scan.run(machine().store(), request, budget, bytes);
      RC_ASSERT(slice.has_value() && slice->has_value() == (revision < model.compacted()));
      return !slice->has_value();
    };
    if (is_readable) fill_range(model, request, model.revision(), expected);
    bool is_served = is_readable && is_slice_served();
    for (const StateEntry& entry : meanwhile) apply(entry);
    while (is_served && !scan.is_done()) is_served = is_slice_served();
    if (!is_served) return;
    scan.append_totals(bytes);
    etcdserverpb::RangeResponse response;
    RC_ASSERT(response.ParseFromString(bytes));
    RC_ASSERT(difference(response, expected) == "");
  }

  void restart() {
    for (int i = 0; i < 60 && machine().is_removing(); ++i) fixture_.let_time_pass();
    fixture_.let_time_pass();
    const base::Hash128 hash = machine().state_hash();
    fixture_.reopen();
    RC_ASSERT(machine().applied() == reference_.index && machine().state_hash() == hash);
    check_state();
    check_rows();
  }

 private:
  ::etcd::StateMachine& machine() { return fixture_.machine(); }

  void check_state() {
    RC_ASSERT(machine().revision() == reference_.model.revision());
    etcdserverpb::RangeRequest all;
    all.set_key(std::string(1, '\0'));
    all.set_range_end(all.key());
    read(all, ::etcd::ScanBudget::unlimited());
    RC_ASSERT(machine().leases().all().size() == reference_.leases.count(reference_.index));
    for (const auto& [id, lease] : machine().leases().all()) {
      const LeaseLife* const life = reference_.leases.find(static_cast<std::int64_t>(id), reference_.index);
      RC_ASSERT(life != nullptr && lease.granted_ttl == life->granted_ttl && lease.remaining_ttl == life->remaining_ttl(reference_.index));
      RC_ASSERT(lease.keys == reference_.model.lease(static_cast<std::int64_t>(id))->keys);
    }
    RC_ASSERT(machine().users().revision() == reference_.users.newest().revision());
    RC_ASSERT(machine().users().is_enabled() == reference_.users.newest().is_enabled());
  }

  void check_rows() {
    stored_ = {};
    has_read_ = false;
    const auto rows = machine().take_rows(1);
    RC_ASSERT(rows.has_value() && (*rows)->submit(*this).has_value());
    RC_ASSERT(fixture_.sim().run_until([this] { return has_read_; }, std::chrono::seconds(60)));
    const Model& model = reference_.model;
    RC_ASSERT(stored_.difference(model, {model.revision(), model.compacted()}, StoredRows::Removal::over) == "");
    RC_ASSERT(stored_.difference(reference_.leases, reference_.index) == "");
    RC_ASSERT(stored_.difference(reference_.users.newest()) == "");
    RC_ASSERT(stored_.difference(reference_.alarms.newest()) == "");
  }

  base::Status run(sqlite::Rows& rows) override {
    for (int bucket = 0; bucket < sqlite::kBucketCount; ++bucket) {
      if (base::Status begun = rows.begin(static_cast<sqlite::Bucket>(bucket)); !begun) return begun;
      for (auto row = rows.next(); row && row->has_value(); row = rows.next()) stored_.on_row(row->value_or(sqlite::RowView()));
    }
    return {};
  }
  void finished(const base::Status& done) override { has_read_ = done.has_value(); }

  ::etcd::testing::MachineFixture fixture_;
  StateReference reference_;
  StoredRows stored_;
  bool has_read_ = false;
};

using StateCommand = rc::state::Command<StateReference, CheckedMachine>;

void show_entry(const StateEntry& entry, std::ostream& out) {
  out << ::etcd::name_of(entry.kind) << " " << base::escaped(entry.message.substr(0, 200)) << " by '" << entry.user << "' at "
      << entry.auth_revision;
}

struct ApplyEntry : StateCommand {
  StateEntry entry;
  explicit ApplyEntry(const StateReference& state) : entry(StateRequests(state, pick_below).entry()) {}
  void apply(StateReference& state) const override { state.apply(entry); }
  void run(const StateReference& /*state*/, CheckedMachine& machine) const override { machine.apply(entry); }
  void show(std::ostream& out) const override { show_entry(entry, out); }
};

struct ReadRange : StateCommand {
  etcdserverpb::RangeRequest request;
  std::uint64_t keys_per_slice;
  std::vector<StateEntry> meanwhile;
  explicit ReadRange(const StateReference& state) : request(StateRequests(state, pick_below).range()), keys_per_slice(1 + pick_below(8)) {
    StateRequests requests(state, pick_below);
    if (pick_below(2) == 1) meanwhile.push_back(requests.entry());
    if (!state.users.was_enabled() && pick_below(4) == 1) meanwhile.push_back(requests.compaction_entry());
  }
  void apply(StateReference& state) const override {
    for (const StateEntry& entry : meanwhile) state.apply(entry);
  }
  void run(const StateReference& /*state*/, CheckedMachine& machine) const override {
    machine.read(request, {keys_per_slice, 2, 4000}, meanwhile);
  }
  void show(std::ostream& out) const override {
    out << "Range " << lockstep::detail::short_text(request);
    for (const StateEntry& entry : meanwhile) show_entry(entry, out << ", and after its first slice ");
  }
};

struct RestartMachine : StateCommand {
  void run(const StateReference& /*state*/, CheckedMachine& machine) const override { machine.restart(); }
  void show(std::ostream& out) const override { out << "restart"; }
};

rc::Gen<std::shared_ptr<const StateCommand>> draw_command(const StateReference& state) {
  return rc::gen::exec([state]() -> std::shared_ptr<const StateCommand> {
    const std::uint64_t kind = pick_below(50);
    if (kind < 38) return std::make_shared<ApplyEntry>(state);
    if (kind < 49) return std::make_shared<ReadRange>(state);
    return std::make_shared<RestartMachine>();
  });
}

PROPERTY("the state machine follows its model") {
  for (const bool has_users : {false, true}) {
    property_tests::property(has_users ? "with authentication" : "without authentication", [has_users] {
      CheckedMachine machine(pick_below(2) == 0 ? io::Slice::kNoLimit : 1 + pick_below(3));
      StateReference initial;
      for (const StateEntry& entry : has_users ? StateRequests::entries_that_enable_auth() : std::vector<StateEntry>()) {
        initial.apply(entry);
        machine.apply(entry);
      }
      rc::state::check(initial, machine, draw_command);
      machine.restart();
    });
  }
}

PROPERTY("a member rejects the same colliding writes as the model") {
  const StateReference empty;
  property_tests::property("in a transaction", [&empty] {
    for (int i = 0; i < 10; ++i) {
      const etcdserverpb::TxnRequest request = StateRequests(empty, pick_below).txn_of_writes();
      RC_LOG() << lockstep::detail::short_text(request) << "\n";
      RC_ASSERT(::etcd::validate(request, kTxnOperationsMax).has_value() == invalid_in(request).has_value());
    }
  });
}

}  // namespace
}  // namespace sim::etcd
