// sim/oracles/left_store.h: reads the rows of the store that a stopped member left on its disk.
#pragma once

#include "core/base/ids.h"
#include "core/base/result.h"
#include "io/callback.h"
#include "sim/oracles/left_log.h"
#include "storage/sqlite/backend.h"

namespace sim::inline lockstep_internal {

using OnStoreRead = io::CallbackOf<void(base::Status status)>;  // called once, in a later turn

// Opens the store as a restarting member would.
class LeftStore final : private io::Completion, private sqlite::BackendListener {
 public:
  // `rows` receives every row before `on_read` is called.
  LeftStore(const io::World& world, sqlite::RowVisitor& rows, OnStoreRead on_read);

  base::LogIndex applied() const { return backend_.applied(); }  // requires: the store was read

 private:
  void on_log_read(base::Result<wal::State> state);
  void complete(base::Status status) override { on_read_(std::move(status)); }  // reports the result of opening
  void on_durable(const base::StoreMark&) override {}
  void on_room() override {}
  void on_failed(const base::Error&) override {}

  const OnStoreRead on_read_;
  sqlite::RowVisitor& rows_;
  sqlite::Backend backend_;
  LeftLog log_;
};

}  // namespace sim
