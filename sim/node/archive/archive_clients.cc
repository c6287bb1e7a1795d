#include "sim/node/archive/archive_clients.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/bytes.h"
#include "sim/alarms.h"
#include "sim/node/scenario/run_kind.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr base::Duration kClockAhead = std::chrono::hours(400 * 24);
constexpr base::Duration kClockBehind = -std::chrono::hours(77);

}  // namespace

std::map<std::string, std::string> files_on(io::Disk& disk) {
  std::map<std::string, std::string> files;
  const std::vector<std::string> names = *disk.list("");
  for (const std::string& name : names) {
    const std::unique_ptr<io::PageFile> file = *disk.open_page_file(name, io::Open::existing);
    files[name].resize(*file->size());
    static_cast<void>(file->read(0, base::as_writable_bytes(files[name])).has_value());
  }
  return files;
}

class ArchiveClients::Process final : public io::sim::Program, private io::Completion {
 public:
  Process(ArchiveClients& kind, io::sim::Node& node, ClientSetting setting)
      : kind_(kind), node_(node), setting_(std::move(setting)), alarms_(node.world().clock) {
    update_faults();
    for (const ArchiveLine& line : kind_.lines_) {
      if (line.kind == ArchiveLine::Kind::start || line.at >= kind_.plan_.faults_until) continue;
      if (line.at > now()) alarms_.after(line.at - now(), [this, &line] { strike(line); });
      if (end_of(line) > now()) alarms_.after(end_of(line) - now(), [this] { update_faults(); });
    }
    const ArchiveLine* const start = kind_.start_line();
    if (start != nullptr && !kind_.is_finished_) alarms_.after(start->at - now(), [this, start] { start_archiver(start->options); });
  }

 private:
  base::Duration now() const { return node_.host().now().since_start(); }
  base::Duration end_of(const ArchiveLine& line) const { return std::min(line.at + line.lasting, kind_.plan_.faults_until); }

  void strike(const ArchiveLine& line) {
    const base::Duration lasting = std::max(end_of(line) - now(), base::Duration());
    switch (line.kind) {
      case ArchiveLine::Kind::replace: kind_.is_replacement_due_ = true; [[fallthrough]];
      case ArchiveLine::Kind::kill: return setting_.machines->kill_client(setting_.client, lasting);
      case ArchiveLine::Kind::power: return setting_.machines->cut_client_power(setting_.client, lasting);
      case ArchiveLine::Kind::pause: return setting_.machines->pause_client(setting_.client, lasting);
      case ArchiveLine::Kind::start:
      case ArchiveLine::Kind::ahead:
      case ArchiveLine::Kind::behind:
      case ArchiveLine::Kind::full:
      case ArchiveLine::Kind::errors: return update_faults();
    }
  }

  void update_faults() {
    const auto is_on = [this](ArchiveLine::Kind kind) {
      return std::any_of(kind_.lines_.begin(), kind_.lines_.end(),
                         [&](const ArchiveLine& line) { return line.kind == kind && line.at <= now() && now() < end_of(line); });
    };
    const base::Duration error = is_on(ArchiveLine::Kind::ahead)    ? kClockAhead
                                 : is_on(ArchiveLine::Kind::behind) ? kClockBehind
                                                                    : base::Duration();
    if (error != kind_.clock_error_) node_.jump_wall_clock(error - std::exchange(kind_.clock_error_, error));

    io::sim::DiskFaults& faults = node_.disk_faults();
    faults.is_full = is_on(ArchiveLine::Kind::full);
    const std::uint32_t rate = is_on(ArchiveLine::Kind::errors) ? 60'000 : 0;
    faults.write_error_per_million = faults.metadata_error_per_million = faults.no_space_per_million = rate;
    faults.sync_error_per_million = 2 * rate;
    // Slow syncs let crashes fall between a write and its sync.
    faults.sync.tail_per_million = now() < kind_.plan_.faults_until ? 300'000 : 0;
    faults.sync.tail_last = std::chrono::milliseconds(200);
  }

  void start_archiver(archive::ArchiverOptions options) {
    options.members = setting_.servers;
    options.base_delay_max = std::chrono::seconds(2);
    options.timeout = std::chrono::seconds(2);
    options.files.file_bytes = std::uint64_t{1} << (9 + kind_.plan_.seed % 12);
    options.files.step_bytes = std::uint64_t{1} << (8 + kind_.plan_.seed % 13);
    archiver_.emplace(node_.world(), std::move(options), io::call_to<&Process::on_refused>(this));
    watch();
  }

  void watch() {
    const archive::Position& position = archiver_->position();
    if (position.has_usable_base()) kind_.record_position(position);
    const bool has_caught_up = position.has_usable_base() && position.last >= kind_.committed_in_faults_;
    if (has_caught_up && now() >= kind_.plan_.faults_until + kLastRequestsAfter) return archiver_->stop(*this);
    alarms_.after(std::chrono::milliseconds(20), [this] { watch(); });
  }

  // It goes on trying, and must catch up in the end.
  void on_refused(const std::string& /*why*/) {}
  void complete(base::Status status) override { kind_.is_finished_ = status.has_value(); }

  ArchiveClients& kind_;
  io::sim::Node& node_;
  const ClientSetting setting_;
  Alarms alarms_;
  std::optional<archive::Archiver> archiver_;
};

base::Result<bool> ArchiveClients::take(const Operation& line) {
  const base::Result<std::optional<ArchiveLine>> parsed = parse_archive_line(line);
  if (!parsed) return base::fail(parsed.error());
  if (!*parsed) return false;
  if (client_.value_or(line.client) != line.client) return base::fail(base::Code::invalid, "only one client may run an archiver");
  client_ = line.client;
  lines_.push_back(**parsed);
  return true;
}

const ArchiveLine* ArchiveClients::start_line() const {
  const auto found =
      std::find_if(lines_.begin(), lines_.end(), [](const ArchiveLine& line) { return line.kind == ArchiveLine::Kind::start; });
  return found != lines_.end() ? &*found : nullptr;
}

std::unique_ptr<io::sim::Program> ArchiveClients::start(io::sim::Node& node, ClientSetting setting) {
  node_ = &node;
  epoch_ = {node.world().clock.wall_now().nanoseconds - (node.host().now().since_start() + clock_error_).count()};
  // Each crash has the same chance to be the one whose files are checked.
  if (node.incarnation() > 1 && base::mix64(plan_.seed, node.incarnation()) % (node.incarnation() - 1) == 0) {
    node.disk_faults() = {};
    after_crash_ = copy(files_on(node.world().disk));
  }
  if (std::exchange(is_replacement_due_, false)) {
    node.disk_faults() = {};
    replace_directory(node.world().disk);
  }
  return std::make_unique<Process>(*this, node, std::move(setting));
}

void ArchiveClients::replace_directory(io::Disk& disk) {
  const std::map<std::string, std::string> files = files_on(disk);
  oracle_.upload(files, bucket_);
  for (const auto& file : files) ASSERT(disk.remove(file.first).has_value());
  ASSERT(disk.sync_directory("").has_value());
  reported_ = {};
  bases_.clear();
}

// The clock's errors are much longer than a run.
std::int64_t ArchiveClients::true_time_of(const archive::Header& base) const {
  const base::Duration since_start(base.created_at() - epoch_.nanoseconds);
  if (since_start >= kClockAhead) return base.created_at() - kClockAhead.count();
  return since_start < base::Duration() ? base.created_at() - kClockBehind.count() : base.created_at();
}

void ArchiveClients::record_position(const archive::Position& position) {
  reported_ = position;
  const archive::Header& base = position.base;
  if (bases_.empty() || std::pair(bases_.back().history(), bases_.back().index()) < std::pair(base.history(), base.index()))
    bases_.push_back(base);
}

ArchiveCopy ArchiveClients::copy(std::map<std::string, std::string> files) const {
  ArchiveCopy result{std::move(files), reported_, std::nullopt};
  const ArchiveLine* const start = start_line();
  if (start == nullptr) return result;
  const base::Duration retention = start->options.files.retention;
  const std::int64_t oldest_time = epoch_.nanoseconds + (node_->host().now().since_start() - retention).count();
  // A base whose time is within the retention cannot be obsolete, and neither can the one before it.
  for (std::size_t i = 0; i < bases_.size() && !result.oldest_needed; ++i) {
    const bool is_last = i + 1 == bases_.size();
    if (retention == base::Duration() || (!is_last && true_time_of(bases_[i + 1]) > oldest_time)) result.oldest_needed = bases_[i];
  }
  return result;
}

void ArchiveClients::on_committed(const base::Entry& entry, base::Duration now) {
  if (!client_) return;
  oracle_.on_committed({epoch_.nanoseconds + now.count()});
  if (now < plan_.faults_until) committed_in_faults_ = entry.id.index;
}

void ArchiveClients::on_applied(base::LogIndex index, const base::Hash128& state) {
  if (client_) oracle_.on_applied(index, state);
}

void ArchiveClients::at_end(base::Duration /*now*/) {
  if (node_ == nullptr) return;
  if (after_crash_) oracle_.check(*after_crash_);
  std::map<std::string, std::string> files;
  for (const io::sim::FileStanding& file : node_->files()) {
    if (std::optional<std::string> bytes = node_->durable_bytes(file.path, 0, file.durable_size)) files[file.path] = std::move(*bytes);
  }
  oracle_.upload(files, bucket_);
  oracle_.check(copy(std::move(files)));
  oracle_.check_bucket(bucket_);
}

std::optional<SystemUnderTest::Waiting> ArchiveClients::unanswered() const {
  if (is_finished_ || start_line() == nullptr) return std::nullopt;
  return SystemUnderTest::Waiting{"the archiver has not caught up with the cluster", {}};
}

void ArchiveClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  counts.insert(oracle_.counts().begin(), oracle_.counts().end());
  if (client_) counts["archive_bases"] = bases_.size();
}

}  // namespace sim
