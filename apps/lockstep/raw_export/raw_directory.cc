#include "apps/lockstep/raw_export/raw_directory.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/dump/read_only_disk.h"
#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/raft/configuration.h"
#include "io/real/data_directory.h"
#include "storage/wal/judge.h"
#include "storage/wal/replay.h"

namespace lockstep {
namespace {

constexpr std::string_view kRawWalDirectory = "wal";
constexpr std::size_t kRawStateHeaderBytes = 40;

struct RawLog {
  wal::Identity identity;
  wal::Replayed replayed;

  base::EntryId last() const { return replayed.entries.empty() ? replayed.start.last_dropped : replayed.entries.back().id; }
};

// A service and lockstepd have a WAL of the same format, but their commands and stores mean something else.
base::Status check_is_raw(const std::string& path, io::Disk& disk) {
  const base::Result<std::vector<std::string>> names = disk.list("");
  if (!names) return base::fail(names.error());
  if (const std::string service = hosting::service_of(path); !service.empty()) {
    return base::fail(base::Code::invalid, "it belongs to the service " + service + "; export it with that program's command `dump`");
  }
  const auto is_of_etcd = [](const std::string& name) { return name == hosting::kEtcdDirectory || name.starts_with("store-"); };
  if (std::ranges::any_of(*names, is_of_etcd)) {
    return base::fail(base::Code::invalid, "it belongs to lockstepd or etcd; back up that cluster with `lockstep snapshot save`");
  }
  if (!std::ranges::contains(*names, kRawWalDirectory)) {
    return base::fail(base::Code::invalid, "it has no WAL; name the member's data directory, which contains `wal`");
  }
  return {};
}

// Accepts what a starting member accepts, but writes nothing.
base::Result<RawLog> read_raw_log(io::Disk& disk) {
  const base::Result<std::vector<std::string>> names = disk.list(kRawWalDirectory);
  if (!names) return base::fail(names.error());
  std::vector<wal::FoundSegment> segments;
  for (const std::string& name : *names) {
    const std::optional<wal::FileName> file = wal::parse_file_name(name);
    if (!file) return base::fail(base::Code::invalid, "wal/" + name + " is not a WAL file; move it out of that directory");
    if (file->kind != wal::FileKind::segment) continue;
    segments.push_back({file->number, wal::scan_file(disk, kRawWalDirectory, *file, wal::Reads::confirmed)});
  }
  if (segments.empty()) return base::fail(base::Code::damaged, "its WAL has no segment");
  std::ranges::sort(segments, {}, &wal::FoundSegment::number);

  base::Result<wal::Judged> judged = wal::judge(kRawWalDirectory, std::move(segments));
  if (!judged) return base::fail(judged.error());
  base::Result<wal::Replayed> replayed = wal::replay(std::move(judged->batches));
  if (!replayed) return base::fail(replayed.error());
  return RawLog{judged->last_header.identity, std::move(*replayed)};
}

base::Result<RawState> read_raw_state(io::Disk& disk, const RawLog& log) {
  const base::StoreMark& mark = log.replayed.store_mark;
  const base::LogIndex required = std::max(mark.applied, log.replayed.start.last_dropped.index);
  const std::string name = "state-" + base::to_text(mark.generation);
  const auto damaged = [&name](std::string_view what) {
    return base::fail(base::Code::damaged, base::format("the file {} {} (--without-state exports only the WAL's commands)", name, what));
  };

  const base::Result<std::unique_ptr<io::PageFile>> file = disk.open_page_file(name, io::Open::existing);
  if (!file && file.error().code != base::Code::not_found) return base::fail(file.error());
  // A member writes its first state only after some commands. Until then the WAL has them all.
  if (!file && required == base::LogIndex()) return RawState();
  if (!file) return damaged("is missing");

  const base::Result<std::uint64_t> file_bytes = (*file)->size();
  if (!file_bytes) return base::fail(file_bytes.error());
  std::string header(kRawStateHeaderBytes, '\0');
  const base::Result<std::size_t> header_bytes = (*file)->read(0, base::as_writable_bytes(header));
  if (!header_bytes) return base::fail(header_bytes.error());
  if (*header_bytes != kRawStateHeaderBytes) return damaged("is too short");

  base::ByteReader reader(header);
  const base::StoreGeneration generation(reader.u64());
  RawState state{base::LogIndex(reader.u64()), {}};
  base::Hash128 checksum;
  checksum.high = reader.u64();
  checksum.low = reader.u64();
  const std::uint64_t state_bytes = reader.u64();
  if (state_bytes != *file_bytes - kRawStateHeaderBytes) return damaged("does not have the size that its header states");

  state.bytes.resize(state_bytes);
  if (const auto read = (*file)->read(kRawStateHeaderBytes, base::as_writable_bytes(state.bytes)); !read) return base::fail(read.error());
  if (checksum != base::hash128(state.bytes, state.applied.value())) return damaged("does not match its checksum");
  if (generation != mark.generation) return damaged("belongs to another generation");
  if (state.applied < required) return damaged("is older than the state that the WAL recorded as durable");
  if (state.applied > log.last().index) return damaged("is ahead of the WAL, which has lost entries");
  return state;
}

// No other leader can replace the entries of a cluster's only member, so it would commit all of them at its next start.
base::Result<bool> is_only_member(const RawLog& log) {
  const base::Result<raft::Configuration> configuration = raft::decode_configuration(log.replayed.start.configuration);
  if (!configuration) return base::fail(configuration.error());
  const bool has_changed = std::ranges::contains(log.replayed.entries, base::EntryKind::configuration, &base::Entry::kind);
  return !has_changed && configuration->members.size() == 1 && configuration->is_voter(log.identity.member);
}

base::Result<RawDirectory> read_raw_files(const std::string& path, io::Disk& disk, RawParts parts) {
  if (const base::Status is_raw = check_is_raw(path, disk); !is_raw) return base::fail(is_raw.error());
  base::Result<RawLog> log = read_raw_log(disk);
  if (!log) return base::fail(log.error());

  RawDirectory directory;
  directory.identity = log->identity;
  directory.after = log->replayed.start.last_dropped.index;
  directory.last = log->last();
  if (parts == RawParts::state_and_log) {
    base::Result<RawState> state = read_raw_state(disk, *log);
    if (!state) return base::fail(state.error());
    directory.after = state->applied;
    directory.state = std::move(*state);
  }

  // A member applies only committed entries, so its state may prove more than the commit index in its WAL.
  const base::LogIndex proven = std::max({log->replayed.hard_state.committed, log->replayed.store_mark.applied, directory.after});
  if (proven > directory.last.index) return base::fail(base::Code::damaged, "its WAL has lost committed entries");
  const base::Result<bool> is_alone = is_only_member(*log);
  if (!is_alone) return base::fail(is_alone.error());
  directory.committed = *is_alone ? directory.last.index : proven;

  directory.entries = std::move(log->replayed.entries);
  std::erase_if(directory.entries, [&directory](const base::Entry& entry) { return entry.id.index <= directory.after; });
  return directory;
}

}  // namespace

base::Result<RawDirectory> read_raw_directory(const std::string& path, RawParts parts) {
  const base::Result<io::real::DataDirectory> locked = io::real::DataDirectory::open_read_only(path);
  if (!locked && locked.error().code == base::Code::unavailable) {
    return base::fail(base::Code::unavailable, "the member in " + path + " is running; stop it first");
  }
  if (!locked) return base::fail(locked.error());

  hosting::dump::ReadOnlyDisk disk(*locked);
  base::Result<RawDirectory> directory = read_raw_files(path, disk, parts);
  if (directory) return directory;
  const base::Error& error = directory.error();
  const std::string_view problem = error.code == base::Code::damaged ? "is damaged, so export another member" : "cannot be exported";
  // The WAL advises to empty the directory and add the member again, which would only destroy data here.
  const std::string cause = error.detail.substr(0, error.detail.find(". The WAL of this member is damaged"));
  return base::fail(error.code, base::format("{} {}: {}", path, problem, cause));
}

}  // namespace lockstep
