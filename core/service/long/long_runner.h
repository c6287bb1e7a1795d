// core/service/long/long_runner.h: runs the handlers of long reads in jobs, on a service object of its own.
//
// The loop's object has the state of the handler that runs there, and a const handler may keep a cache in it. So no other thread may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/service/answer.h"
#include "core/service/long/frozen_rows.h"
#include "core/service/schema.h"
#include "core/service/state/observers.h"

namespace service::inline lockstep_internal {

struct LongRequest {
  // What a watch and the count of crashes know of it. The views are into this request, and into its method.
  RunningHandler handler() const;

  const Method* method = nullptr;  // of the loop's service; null for a function
  lockstep::detail::LongFunction function = {};
  std::string bytes = {};
  std::string caller = {};
};

class LongRunner {
 public:
  // What one job has made.
  struct Batch {
    std::deque<Answer> answers;  // without skips
    bool is_last = false;        // otherwise the cursor goes on, or the job was interrupted
    lockstep::detail::Effects effects;
  };

  // `make_service` outlives it. `watch` may be null.
  LongRunner(const lockstep::ServiceFactory& make_service, HandlerWatch* watch, std::size_t batch_bytes)
      : make_service_(make_service), watch_(watch), batch_bytes_(batch_bytes) {}

  // The loop calls these while no job runs.
  void begin(LongRequest request, std::optional<CrashRecord> record, std::shared_ptr<FrozenState> state);
  Batch take_batch() { return std::exchange(batch_, {}); }
  // Returns the state, which takes long to free.
  std::shared_ptr<FrozenState> end();

  // A job calls this. An error is the disk's.
  base::Status run(sqlite::Rows& store);

 private:
  lockstep::detail::Outcome prepare();
  lockstep::detail::Outcome run_handler(lockstep::Write& at, std::string& response);
  // Returns the size of its answer.
  std::size_t take_step(FrozenRows& rows);

  const lockstep::ServiceFactory& make_service_;
  HandlerWatch* const watch_;
  const std::size_t batch_bytes_;
  std::optional<Schema> schema_;  // from the first job on

  // These are of the current read.
  LongRequest request_;
  std::optional<CrashRecord> record_;
  std::shared_ptr<FrozenState> state_;
  const Method* method_ = nullptr;                      // of `schema_`
  std::unique_ptr<google::protobuf::Message> message_;  // the request of the next step
  std::string moved_request_;
  Batch batch_;
};

}  // namespace service
