// core/etcd/standby/lease_copy.h: gives the standby the leases of its source. No watch reports them, so it compares the lists.
#pragma once

#include <memory>
#include <vector>

#include "core/etcd/standby/session.h"

namespace etcd::inline lockstep_internal {

class LeaseCopy {
 public:
  LeaseCopy(Session& session, Connection& source, Connection::OnStatus on_error)
      : session_(session), source_(source), on_error_(std::move(on_error)) {}

  // `is_final`: the source is fenced, and the standby has all of its keys. Every TTL is then read again, since an ID may have been reused.
  void run(bool is_final, Then then);

 private:
  using Ids = std::vector<std::int64_t>;  // sorted

  void add_next();
  void read_ttl(std::int64_t id);
  void remove_from(LeaseId first);
  void set(std::int64_t id, std::int64_t ttl);
  void flush(Then then);

  Session& session_;
  Connection& source_;
  const Connection::OnStatus on_error_;
  bool is_final_ = false;
  Then then_;
  const std::shared_ptr<Ids> listed_ = std::make_shared<Ids>();
  Ids known_;  // the previous list, whose TTLs were read
  std::size_t next_ = 0;
  std::size_t open_calls_ = 0;
  standby::Step step_;
};

}  // namespace etcd
