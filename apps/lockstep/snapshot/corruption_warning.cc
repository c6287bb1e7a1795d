#include "apps/lockstep/snapshot/corruption_warning.h"

#include <cstdio>
#include <string_view>

#include "apps/lib/client/backup_source.h"
#include "core/api/maintenance.pb.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/etcd/restore/backup_file.h"
#include "core/node/parse.h"
#include "core/service/backup/backup_file.h"

namespace lockstep {

namespace {

// etcd's backups have all alarms, but do not say which member has written them.
void warn_of_alarms(BackupSource& source) {
  const base::Result<etcd::BackupFile> file = etcd::BackupFile::open(source);
  if (!file) return;
  static_cast<void>(file->visit("alarm", [](std::string_view key, std::string_view /*value*/) -> base::Status {
    etcdserverpb::AlarmMember alarm;
    if (!node::parse(alarm, key) || alarm.alarm() != etcdserverpb::CORRUPT) return {};
    const std::string whom = alarm.memberid() == 0 ? "an unknown member" : "member " + base::hex(alarm.memberid());
    base::println(stderr, "Warning: the backup has a CORRUPT alarm for {}. If it is from that member, it may lack acknowledged writes",
                  whom);
    return {};
  }));
}

}  // namespace

void warn_of_corruption(const std::string& path) {
  base::Result<BackupSource> source = BackupSource::open(path);
  if (!source) return;
  if (!service::looks_like_backup(*source)) return warn_of_alarms(*source);
  if (service::is_marked_corrupt(*source)) {
    base::println(stderr, "Warning: the backup was saved during the CORRUPT alarm, and may lack acknowledged writes");
  }
}

}  // namespace lockstep
