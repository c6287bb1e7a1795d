#include "core/peer/seen_peers.h"

#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "io/retrying_disk.h"

namespace peer::inline lockstep_internal {

namespace {
constexpr base::Duration kWriteRetryInterval = std::chrono::seconds(1);
}  // namespace

std::string SeenPeers::path_of(base::MemberId member) { return std::string(kDirectory) + "/" + base::to_text(member); }

SeenPeers::~SeenPeers() { world_.clock.disarm(*this); }

void SeenPeers::open(const wal::Options& wal, io::Completion& done) {
  ASSERT(queue_ == nullptr);
  queue_ = world_.workers.open_queue("seen-peers");
  done_ = &done;
  work_.wal = wal;
  submit();
}

void SeenPeers::add(base::MemberId member) {
  ASSERT(is_open_);
  if (!met_.insert(member).second) return;
  names_.insert(base::to_text(member));
  unwritten_.insert(member);
  if (!is_busy_) submit();
}

bool SeenPeers::close(io::Completion& done) {
  world_.clock.disarm(*this);
  if (is_busy_) done_ = &done;
  return !is_busy_;
}

void SeenPeers::submit() {
  world_.clock.disarm(*this);
  is_busy_ = true;
  work_.to_write = unwritten_;
  queue_->submit(*this);
}

void SeenPeers::on_timer() { submit(); }

void SeenPeers::run() { work_.status = work_.to_write.empty() ? read() : write(); }

base::Status SeenPeers::read() {
  const base::Result<bool> has_wal = wal::exists(world_.disk, work_.wal);
  if (!has_wal) return base::fail(has_wal.error());
  work_.has_wal = *has_wal;
  io::RetryingDisk disk(world_.disk);
  const base::Result<bool> exists = disk.exists(kDirectory);
  if (!exists) return base::fail(exists.error());
  if (!*exists) return {};
  const base::Result<std::vector<std::string>> names = disk.list(kDirectory);
  if (!names) return base::fail(names.error());
  if (*has_wal) {
    work_.names.insert(names->begin(), names->end());
    return {};
  }
  for (const std::string& name : *names) {
    if (base::Status removed = disk.remove(std::string(kDirectory) + "/" + name); !removed) return removed;
  }
  return disk.sync_directory(kDirectory);
}

base::Status SeenPeers::write() {
  if (base::Status created = world_.disk.create_directory(kDirectory); !created) return created;
  for (const base::MemberId member : work_.to_write) {
    if (const auto file = world_.disk.open_page_file(path_of(member), io::Open::create); !file) return base::fail(file.error());
  }
  if (base::Status synced = world_.disk.sync_directory(kDirectory); !synced) return synced;
  return world_.disk.sync_directory("");
}

void SeenPeers::finished() {
  is_busy_ = false;
  if (!std::exchange(is_open_, true)) {
    has_wal_ = work_.has_wal;
    names_ = std::move(work_.names);
    return std::exchange(done_, nullptr)->complete(work_.status);
  }
  if (done_ != nullptr) return std::exchange(done_, nullptr)->complete({});
  const bool had_failed = std::exchange(has_failed_, !work_.status);
  if (has_failed_) {
    if (!had_failed) {
      world_.observer.log(io::Level::warn, "failed to record a peer in the data directory; retrying",
                          {{"error", std::string_view(work_.status.error().detail)}});
    }
    return world_.clock.arm(*this, world_.clock.now() + kWriteRetryInterval);
  }
  for (const base::MemberId member : work_.to_write) unwritten_.erase(member);
  if (!unwritten_.empty()) submit();
}

}  // namespace peer
