#include "core/peer/seen_peers.h"

#include <memory>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "io/retrying_disk.h"

namespace peer::inline lockstep_internal {

namespace {
struct StoredPeers {
  bool has_wal = false;
  std::set<std::string> names;
  base::Status status;
};

base::Status read_seen_peers(io::Disk& raw_disk, const wal::Options& wal, StoredPeers& stored) {
  const base::Result<bool> has_wal = wal::exists(raw_disk, wal);
  if (!has_wal) return base::fail(has_wal.error());
  stored.has_wal = *has_wal;
  io::RetryingDisk disk(raw_disk);
  const base::Result<bool> exists = disk.exists(SeenPeers::kDirectory);
  if (!exists) return base::fail(exists.error());
  if (!*exists) return {};
  const base::Result<std::vector<std::string>> names = disk.list(SeenPeers::kDirectory);
  if (!names) return base::fail(names.error());
  if (*has_wal) {
    stored.names.insert(names->begin(), names->end());
    return {};
  }
  for (const std::string& name : *names) {
    if (base::Status removed = disk.remove(std::string(SeenPeers::kDirectory) + "/" + name); !removed) return removed;
  }
  return disk.sync_directory(SeenPeers::kDirectory);
}

base::Status write_seen_peer(io::Disk& disk, base::MemberId member) {
  if (base::Status created = disk.create_directory(SeenPeers::kDirectory); !created) return created;
  if (const auto file = disk.open_page_file(SeenPeers::path_of(member), io::Open::create); !file) return base::fail(file.error());
  if (base::Status synced = disk.sync_directory(SeenPeers::kDirectory); !synced) return synced;
  return disk.sync_directory("");
}

}  // namespace

std::string SeenPeers::path_of(base::MemberId member) { return std::string(kDirectory) + "/" + base::to_text(member); }

void SeenPeers::open(const wal::Options& wal, io::Completion& done) {
  ASSERT(!is_open_);
  const auto stored = std::make_shared<StoredPeers>();
  const auto read = [wal, stored](io::Disk& disk) {
    stored->status = read_seen_peers(disk, wal, *stored);
    return base::Status();  // an error ends the start
  };
  const auto on_read = [this, stored, &done] {
    is_open_ = true;
    has_wal_ = stored->has_wal;
    names_ = std::move(stored->names);
    done.complete(stored->status);
  };
  jobs_.submit({read, on_read});
}

void SeenPeers::add(base::MemberId member) {
  ASSERT(is_open_);
  if (!met_.insert(member).second) return;
  names_.insert(base::to_text(member));
  jobs_.submit({[member](io::Disk& disk) { return write_seen_peer(disk, member); }});
}

bool SeenPeers::close(io::Completion& done) {
  jobs_.stop();
  return !jobs_.wait(done);
}

}  // namespace peer
