#include "sim/service/limits/bulk_service.h"

#include <chrono>
#include <optional>
#include <tuple>
#include <utility>

#include "core/api/kv.pb.h"
#include "core/base/assert.h"

namespace sim::service::inline lockstep_internal {

namespace {

using EncodedJob = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t>;
using BulkKey = std::pair<std::string, std::uint64_t>;

std::string encode_job(const Job& job) {
  return lockstep::detail::encode(EncodedJob(std::to_underlying(job.kind), job.first, job.count, job.step, job.size));
}

Job decode_job(std::string_view bytes) {
  EncodedJob fields;
  const bool is_decoded = lockstep::detail::decode(bytes, fields);
  ASSERT(is_decoded);
  const auto [kind, first, count, step, size] = fields;
  return {static_cast<Job::Kind>(kind), first, count, step, size};
}

std::string next_value(const std::string& value) { return std::string(value.size(), value.starts_with('a') ? 'b' : 'a'); }

class Bulk final : public lockstep::Service {
 public:
  explicit Bulk(BulkOptions options) : Service("etcdserverpb.KV", options.rewrites || options.drops ? 2 : 1), options_(std::move(options)) {
    reads_may_throw();
    method("Put", &Bulk::write);
    method("DeleteRange", &Bulk::take);
    method("Range", &Bulk::read);
    method("RangeStream", &Bulk::follow);
    if (options_.rewrites) migrate_in_place("flip", lockstep::since(2), rows_, flip);
    if (!options_.drops) return;
    drop("spare", lockstep::since(2)).despite_tasks("tasks");
    drop("reminders", lockstep::since(2)).discard_pending_work();
  }

 private:
  static std::string flip(const BulkKey& /*key*/, const std::string& value) { return next_value(value); }
  BulkKey key(std::uint64_t row) const { return {std::string(options_.key_prefix_bytes, 'p'), row}; }

  etcdserverpb::PutResponse write(lockstep::Write& at, const etcdserverpb::PutRequest& request) {
    const Job job = decode_job(request.key());
    if (job.kind >= Job::Kind::purge_task) tasks_.start(request.key());
    else if (job.kind == Job::Kind::add_tokens) numbers_.put("tokens", numbers_.get("tokens").value_or(0) + job.count);
    else change_rows(at, job);
    return {};
  }

  void change_rows(lockstep::Write& at, const Job& job) {
    for (std::uint64_t row = job.first; job.has_row(row); row += job.step) {
      if (job.kind == Job::Kind::fill || job.kind == Job::Kind::fill_task) {
        rows_.put(key(row), std::string(job.size, 'a'));
      } else if (job.kind == Job::Kind::overwrite) {
        if (const std::optional<std::string> value = rows_.get(key(row))) rows_.put(key(row), next_value(*value));
      } else if (job.kind == Job::Kind::erase) {
        rows_.erase(key(row));
      } else if (job.kind == Job::Kind::add_jobs) {
        jobs_.insert(row);
      } else if (at.version < 2) {
        spare_.put(row, std::string(job.size, 's'));
        if (row % 4 == 0) reminders_.set(row, at.now + std::chrono::hours(1));
      }
    }
  }

  lockstep::Step step(lockstep::Write& at, const std::string& encoded) {
    const Job job = decode_job(encoded);
    if (job.kind == Job::Kind::fill_task) {
      change_rows(at, job);
      return lockstep::Step::done;
    }
    // Its progress is in the key of its next step, so it adds no data.
    Job rest = job;
    std::uint64_t left = job.count;
    for (const auto& [row, value] : rows_.from(key(job.first))) {
      if (left-- == 0) {
        rest.first = row.second;
        tasks_.start(encode_job(rest));
        break;
      }
      if (job.kind == Job::Kind::overwrite_task) rows_.put(row, next_value(value));
      else if (row.second % 5 != 0) rows_.erase(row);
    }
    return lockstep::Step::done;
  }

  lockstep::OrWait<etcdserverpb::DeleteRangeResponse> take(lockstep::Write& at, const etcdserverpb::DeleteRangeRequest& request) {
    if (decode_job(request.key()).kind == Job::Kind::take_job) {
      const std::optional<std::uint64_t> job = jobs_.first();
      if (!job) return at.wait();
      jobs_.erase(*job);
    } else {
      const std::uint64_t tokens = numbers_.get("tokens").value_or(0);
      if (tokens == 0) return at.wait();
      numbers_.put("tokens", tokens - 1);
    }
    return etcdserverpb::DeleteRangeResponse();
  }

  lockstep::OrWait<etcdserverpb::RangeResponse> read(const lockstep::Read& at, const etcdserverpb::RangeRequest& request) const {
    const Job job = decode_job(request.key());
    options_.on_read(job, false);
    std::size_t bytes = 0;
    if (job.kind == Job::Kind::await_rows) {
      for (std::uint64_t row = job.first; job.has_row(row); row += job.step) bytes += rows_.get(key(row)).value_or("").size();
    } else {
      for (const auto& [row, value] : rows_.range(key(job.first), key(job.first + job.count))) bytes += value.size();
    }
    options_.on_read(job, true);
    if (job.kind != Job::Kind::scan) return at.wait();
    etcdserverpb::RangeResponse response;
    response.set_count(static_cast<std::int64_t>(bytes));
    return response;
  }

  // Each new row changes the response.
  etcdserverpb::RangeStreamResponse follow(const etcdserverpb::RangeRequest& request) const {
    etcdserverpb::RangeStreamResponse response;
    response.mutable_range_response()->set_count(static_cast<std::int64_t>(jobs_.size()));
    response.mutable_range_response()->add_kvs()->set_value(std::string(decode_job(request.key()).size, 'r'));
    return response;
  }

  void remind(lockstep::Write& /*at*/, std::uint64_t /*row*/) {}

  const BulkOptions options_;
  lockstep::Table<BulkKey, std::string> rows_{this, "rows"};
  lockstep::Table<std::uint64_t, std::string> spare_{this, "spare"};
  lockstep::Table<std::string, std::uint64_t> numbers_{this, "numbers"};
  lockstep::Set<std::uint64_t> jobs_{this, "jobs"};
  lockstep::Timers<std::uint64_t> reminders_{this, "reminders", &Bulk::remind};
  lockstep::Tasks<std::string> tasks_{this, "tasks", &Bulk::step};
};

}  // namespace

// All four requests have their key as field 1.
std::string Job::request() const {
  etcdserverpb::PutRequest request;
  request.set_key(encode_job(*this));
  return request.SerializeAsString();
}

std::unique_ptr<lockstep::Service> make_bulk_service(BulkOptions options) { return std::make_unique<Bulk>(std::move(options)); }

std::uint64_t bulk_row_of(std::string_view key) {
  BulkKey decoded;
  const bool is_decoded = lockstep::detail::decode(key, decoded);
  ASSERT(is_decoded);
  return decoded.second;
}

}  // namespace sim::service
