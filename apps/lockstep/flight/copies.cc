#include "apps/lockstep/flight/copies.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>

#include "apps/lib/flight/blocks.h"
#include "apps/lib/hosting/replay/player.h"
#include "apps/lib/runs/arguments.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/flight/redact_files.h"
#include "apps/lockstepd/program.h"
#include "core/base/number.h"
#include "core/etcd/redaction/redaction.h"
#include "storage/sqlite/volume_format.h"

namespace lockstep {

namespace {

// The copy has a temporary name until it is complete, so that a copy which still contains values is never sent by accident.
class UnfinishedCopy {
 public:
  explicit UnfinishedCopy(const std::string& to)
      : to_(to.substr(0, to.find_last_not_of('/') + 1)), path_(to_ + ".unfinished-" + std::to_string(::getpid())) {}
  UnfinishedCopy(const UnfinishedCopy&) = delete;
  UnfinishedCopy& operator=(const UnfinishedCopy&) = delete;
  ~UnfinishedCopy() { flight::remove_tree(path_); }

  struct InputLogs {
    flight::Descriptor from;
    flight::Descriptor to;  // empty
  };
  base::Result<InputLogs> begin(const flight::Recording& recording) const {
    if (to_.empty() || ::access(to_.c_str(), F_OK) == 0)
      return base::fail(base::Code::invalid, to_ + " already exists; choose a new directory");
    const std::uint64_t needed = recording.files_bytes() + recording.tape_bytes;
    if (flight::free_bytes_at(std::filesystem::path(to_).parent_path() / ".") < needed) {
      return base::fail(base::Code::no_space, to_ + " needs " + as_size(needed) + "; choose a location with more disk space");
    }
    base::Result<flight::Descriptor> from = flight::open_file(recording.path + flight::kTapeFile, O_RDONLY);
    if (!from) return base::fail(from.error());
    if (const base::Status copied = copy_without_tape(recording, path_); !copied) return base::fail(copied.error());
    const base::Result<flight::Recording> still = flight::open_recording(recording.path);
    if (!still || still->head.began != recording.head.began || still->end.kind == flight::EndKind::discarded) {
      return base::fail(base::Code::unavailable, "the member removed " + recording.path + " during the copy; see `lockstep flight list`");
    }
    base::Result<flight::Descriptor> to = flight::open_file(path_ + flight::kTapeFile, O_WRONLY | O_CREAT | O_EXCL);
    if (!to) return base::fail(to.error());
    return InputLogs{std::move(*from), std::move(*to)};
  }
  base::Status finish() const {
    if (std::rename(path_.c_str(), to_.c_str()) != 0) return flight::system_failure("create " + to_);
    return {};
  }
  const std::string& path() const { return path_; }

 private:
  const std::string to_;
  const std::string path_;
};

struct Unmap {
  std::size_t size = 0;
  void operator()(char* bytes) const { ::munmap(bytes, size); }
};

base::Status redact_kept_files(const std::string& directory, const std::vector<flight::KeptFile>& files,
                               etcd::redaction::Placeholder& placeholder) {
  std::map<std::uint64_t, StoreFiles> stores;  // by generation
  std::vector<std::unique_ptr<char, Unmap>> mappings;
  for (const flight::KeptFile& kept : files) {
    if (kept.size == 0) continue;
    const base::Result<flight::Descriptor> file = flight::open_file(directory + kept.path, O_RDWR);
    if (!file) return base::fail(file.error());
    void* const mapped = ::mmap(nullptr, kept.size, PROT_READ | PROT_WRITE, MAP_SHARED, file->get(), 0);
    if (mapped == MAP_FAILED) return flight::system_failure("map " + directory + kept.path);
    const std::span bytes(mappings.emplace_back(static_cast<char*>(mapped), Unmap{kept.size}).get(), kept.size);
    const std::string folder = kept.path.substr(0, kept.path.find('/'));
    const std::optional<std::uint64_t> generation = base::parse_number<std::uint64_t>(folder.substr(folder.find('-') + 1));
    const std::optional<std::uint64_t> volume = sqlite::volume_number(kept.path.substr(kept.path.find('/') + 1));
    if (generation && volume) stores[*generation].volumes[*volume] = bytes;
    else if (generation && kept.path.ends_with("/db")) stores[*generation].db = bytes;
    else if (generation && kept.path.ends_with("/db-wal")) stores[*generation].wal = bytes;
    else if (folder == "wal" && kept.path.ends_with(".log")) redact_segment(bytes, placeholder);
    else wipe(bytes);  // a start deletes this file without reading it
  }
  for (const auto& [generation, store] : stores) {
    if (base::Status done = redact_store(store, base::StoreGeneration(generation), placeholder); !done) return done;
  }
  return {};
}

// Copies a recording in redacted form, and clears the hashes of what the member wrote.
base::Status redact_recording(flight::RecordingReader from, flight::BlockWriter to, io::Redaction& redaction) {
  using io::recording::Entry;
  std::map<std::uint64_t, std::unique_ptr<io::Redactor>> streams;
  io::recording::RecordBuffer records;
  std::string unwritten;
  while (std::optional<io::recording::Chunk> chunk = from.next()) {
    records.clear();
    while (!chunk->records.empty()) {
      std::optional<io::recording::Record> record = io::recording::take_record(chunk->records);
      if (!record) return base::fail(base::Code::damaged, "the recording contains an unreadable record");
      if (record->entry == Entry::connect) streams[record->object] = redaction.open(io::Redaction::Origin::dialled);
      if (record->entry == Entry::close) streams.erase(record->object);
      record->content = 0;
      records.add(*record, [&](std::span<char> bytes) {
        if (record->entry != Entry::read) return;
        std::unique_ptr<io::Redactor>& stream = streams[record->object];
        if (stream == nullptr) stream = redaction.open(io::Redaction::Origin::accepted);
        stream->feed(bytes);
      });
    }
    if (!redaction.obstacle().empty())
      return base::fail(base::Code::invalid,
                        std::string(redaction.obstacle()) + "; this recording can only be exported with --keep-values");
    unwritten.append(flight::ChunkHead({chunk->strand, records.bytes()}).bytes()).append(records.bytes());
    if (unwritten.size() >= flight::kBlockBytesMax && !to.write(std::exchange(unwritten, {})))
      return flight::system_failure("write the recording");
  }
  if (!from.damage().empty()) return base::fail(base::Code::damaged, "the recording is damaged: " + from.damage());
  if (!to.write(unwritten)) return flight::system_failure("write the recording");
  return {};
}

}  // namespace

base::Status save_recording(const flight::Recording& recording, const std::string& to) {
  const UnfinishedCopy copy(to);
  const base::Result<UnfinishedCopy::InputLogs> logs = copy.begin(recording);
  if (!logs) return base::fail(logs.error());
  if (base::Status copied = flight::copy_bytes(logs->from.get(), logs->to.get(), recording.tape_bytes); !copied) return copied;
  return copy.finish();
}

base::Result<Exported> export_recording(const flight::Recording& recording, const std::string& to, etcd::redaction::Scope scope) {
  etcd::redaction::Redaction redaction(scope);
  const UnfinishedCopy copy(to);
  base::Result<UnfinishedCopy::InputLogs> logs = copy.begin(recording);
  if (!logs) return base::fail(logs.error());
  flight::Head head = recording.head;
  head.has_placeholders = head.has_placeholders || redaction.placeholder().redacts_values();
  base::Status done = redact_kept_files(copy.path() + flight::kFilesDirectory, head.files, redaction.placeholder());
  if (done) done = redact_recording({std::move(logs->from), recording.tape_bytes}, flight::BlockWriter(std::move(logs->to)), redaction);
  if (done) done = write_head(copy.path(), head);
  if (!done) return base::fail(done.error());
  const base::Result<flight::Recording> filled = flight::open_recording(copy.path());
  if (!filled) return base::fail(filled.error());
  const base::Result<hosting::Played> played = hosting::play(lockstepd::program(), *filled, {});
  if (!played) return base::fail(played.error());
  // A recording whose own replay does not reach the recorded end is still worth exporting.
  const bool is_kept =
      played->is_faithful() || hosting::play(lockstepd::program(), recording, {}).value_or(hosting::Played()).words == played->words;
  if (is_kept) done = copy.finish();
  if (!done) return base::fail(done.error());
  return Exported{is_kept, played->words};
}

}  // namespace lockstep
