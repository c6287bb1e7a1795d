#include "core/etcd/maintenance/store_hash_operation.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "core/etcd/answer.h"
#include "core/etcd/measures.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr std::uint32_t kStoreHash = 2;  // field number of etcdserverpb.HashResponse
}  // namespace

void StoreHashOperation::start(rpc::UnaryCall& call) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  call.on_cancel(*this);
  began_at_ = context_.world.clock.now();
  begin_reading(1);
}

void StoreHashOperation::on_moment(base::EntryId applied) {
  records_.emplace(context_.machine.backend(), BackupMoment{applied, context_.machine.cleared()},
                   context_.config.tuning.limits.backup_sorted_leases);
  records_->restart(WithValues::yes);
  hash_ = RecordsHash();
  work_on();
}

base::Status StoreHashOperation::work(sqlite::Rows& rows) {
  const base::Result<bool> has_more = records_->run(rows, hash_, records_at_once(context_.config.tuning));
  if (!has_more) return base::fail(has_more.error());
  has_more_ = *has_more;
  return {};
}

void StoreHashOperation::on_worked() {
  if (has_more_) return work_on();
  std::string response;
  append_header(response, context_.machine.header());
  base::wire::append_int64(response, kStoreHash, static_cast<std::int64_t>(context_.world.random.replay_hook().number(hash_.value())));
  context_.world.observer.measures().add(measure::kHash, context_.world.clock.moment() - began_at_);
  std::exchange(call_, nullptr)->respond(response);
  end_reading();
}

void StoreHashOperation::on_unreadable(const rpc::Status& why) {
  std::exchange(call_, nullptr)->fail(why);
  end_reading();
}

void StoreHashOperation::on_cancelled() {
  call_ = nullptr;
  end_reading();
}

void StoreHashOperation::on_idle() {
  records_.reset();
  pool_.give_back(*this);
}

}  // namespace etcd
