#include "apps/lib/flight/recorder.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "apps/lib/flight/recording_directory.h"
#include "core/node/metrics/process_stats.h"
#include "io/measure_list.h"

namespace flight::inline lockstep_internal {

namespace {

constexpr std::size_t kRenewalsKept = 2;

// With renewal, a recording may take half of the limit, so that the one before it fits too. Up to half of that is reserved for its files.
std::uint64_t input_log_limit(const RecorderOptions& options, const Recording& recording) {
  if (!options.renews) return options.bytes_max;
  const std::uint64_t half = options.bytes_max / 64 * 31;
  return half - std::min(half / 2, 2 * recording.files_bytes());
}

}  // namespace

class Recorder::Stats final : public node::ProcessMonitor {
 public:
  explicit Stats(const Recorder& recorder) : recorder_(recorder), process_(recorder.real_.config.process) {}

  node::ProcessStats read_stats() override {
    node::ProcessStats stats = process_->read_stats();
    stats.tape_bytes_max = recorder_.options_.bytes_max;
    stats.tape_free_bytes = recorder_.writer_ ? recorder_.writer_->free_bytes() : 0;
    stats.recordings_bytes = recorder_.kept_.bytes();
    stats.renewals = recorder_.options_.renewals;
    return stats;
  }
  node::Release release() const override { return process_->release(); }

 private:
  const Recorder& recorder_;
  const std::shared_ptr<node::ProcessMonitor> process_;
};

Recorder::Recorder(RecordedEnvironment real, const RecorderOptions& options)
    : options_(options),
      path_(options.shelf + kCurrent),
      kept_({options.shelf, options.renews ? options.bytes_max : UINT64_MAX, options.renews ? kRenewalsKept : 0,
             [this](const std::string& why) { writer_->end({EndKind::discarded, why}); }}),
      disk_(real.world.disk, options.data_directory, kept_),
      real_{{real.world.clock, real.world.loop, disk_, real.world.network, real.world.random, real.world.workers, real.world.observer},
            std::move(real.config),
            real.names,
            real.finder} {
  io::Observer& log = real_.world.observer;
  if (options.bytes_max == 0 && !status_of(options.shelf)) return;
  const base::Result<MemberFiles> files = disk_.member_files();
  if (const base::Status opened = open_archives(files); !opened)
    log.log(io::Level::warn, "cannot keep the previous flight recording", {{"error", opened.error().detail}});
  // Otherwise the writer's thread deletes the surplus archives, while the member already starts.
  if (options.renewals == 0) kept_.before_growth(0);
  if (options.bytes_max == 0) return;
  real_.config.process = std::make_shared<Stats>(*this);
  std::error_code ignored;  // the next call reports any failure
  if (std::filesystem::create_directories(options.shelf, ignored)) {
    std::filesystem::permissions(options.shelf, std::filesystem::perms::owner_all, ignored);
  }
  base::Status begun = files ? make_directory(path_) : base::fail(files.error());
  if (begun && !(begun = begin(*files))) {
    lacks_disk_space_ = !check_disk(kFreeBytesMin);
    kept_.close_current();
    remove_tree(path_);
  }
  if (begun) log.log(io::Level::info, "the flight recorder is on", {{"recording", path_}});
  else log.log(io::Level::error, "cannot start the flight recorder; the member runs without it", {{"error", begun.error().detail}});
}

base::Status Recorder::open_archives(const base::Result<MemberFiles>& files) {
  const base::Result<std::optional<Recording>> last = archive_current(options_.shelf, options_.renewals > 0);
  if (!last) return base::fail(last.error());
  if (*last && has_ended_badly(**last)) {
    real_.world.observer.log(io::Level::warn, "the previous process did not stop cleanly; its flight recording is kept",
                             {{"recording", (*last)->path}, {"end", to_words((*last)->end)}, {"see", (*last)->replay_command()}});
  }
  return files ? kept_.open_archives(*files) : base::fail(files.error());
}

base::Status Recorder::check_disk(std::uint64_t free_bytes_min) const {
  if (free_bytes_at(options_.shelf) >= free_bytes_min) return {};
  return base::fail(base::Code::no_space, "the disk of " + path_ + " is nearly full");
}

base::Status Recorder::begin(const MemberFiles& files) {
  if (base::Status checked = check_disk(kFreeBytesMin); !checked) return checked;
  base::Result<Descriptor> tape = open_file(path_ + kTapeFile, O_WRONLY | O_CREAT | O_EXCL);
  if (!tape) return base::fail(tape.error());
  if (::flock(tape->get(), LOCK_EX) != 0) return system_failure("lock " + path_ + kTapeFile);
  base::Result<Descriptor> end = open_file(path_ + kEndFile, O_WRONLY | O_CREAT | O_EXCL);
  if (!end) return base::fail(end.error());
  Recording current;
  current.path = path_;
  Head& head = current.head = options_.head;
  head.began = {real_.world.clock.wall_now().nanoseconds - real_.world.clock.now().since_start().count()};
  head.executable = real_.config.build;
  head.has_finder = real_.finder != nullptr;
  head.files = files.files;
  if (base::Status linked = disk_.link_into(current); !linked) return linked;
  if (base::Status opened = kept_.open_current(current, files); !opened) return opened;
  if (base::Status written = write_head(path_, head); !written) return written;

  tape_bytes_max_ = input_log_limit(options_, current);
  RecordingWriter::Options writing{path_, tape_bytes_max_, [this] { discard(); }};
  writing.before_write = [this](std::uint64_t bytes) { kept_.before_growth(bytes); };
  writer_.emplace(std::move(*tape), std::move(*end), std::move(writing));
  recording_.emplace(real_.world, *writer_, io::recording::RecordingOptions{.is_complete = false, .redaction = options_.redaction});
  lookups_.emplace(*recording_, *real_.names, real_.finder);
  const io::World& world = recording_->world();
  recorded_.emplace(RecordedEnvironment{world, with_recorded_process(real_.config, world.random.replay_hook(), recording_->observer()),
                                        &*lookups_, head.has_finder ? &*lookups_ : nullptr});
  CrashListener& listener = *this;
  signals_.emplace(listener);
  return {};
}

// Keeps the header and the end file, which explain what happened.
void Recorder::discard() {
  kept_.close_current();
  remove_tree(path_ + kFilesDirectory);
  remove_tree(path_ + kOldPagesFile);
  std::error_code ignored;
  std::filesystem::resize_file(path_ + kTapeFile, 0, ignored);
}

void Recorder::mark(Mark mark) {
  if (!recording_) return;
  recording_->mark(static_cast<std::uint64_t>(mark));
  if (mark == Mark::log_level) recording_->observer().follow_level();
}

void Recorder::on_turn_over(base::Duration length) {
  for (const std::string& path : kept_.take_deleted_crashes())
    real_.world.observer.log(io::Level::warn, "the flight recording of a crash was deleted", {{"recording", path}});
  if (!recording_) return real_.world.observer.measures().add(io::Timed::turn, length);
  recording_->on_turn_over(length);
  if (kept_.exceeds_limit() && !std::exchange(has_logged_excess_, true)) {
    real_.world.observer.log(io::Level::warn,
                             "the member's files make the flight recordings exceed their limit; raise --flight-recorder-bytes",
                             {{"bytes", static_cast<std::int64_t>(kept_.bytes())}});
  }
  if (!writer_->has_ended() || std::exchange(has_logged_end_, true)) return;
  real_.world.observer.log(io::Level::warn, "the flight recorder has stopped; the next start of the member begins a new recording",
                           {{"recording", path_}, {"reason", writer_->ending().text}});
}

void Recorder::end(End how) {
  if (how.kind == EndKind::renewed || how.kind == EndKind::stopped) kept_.write_indexes();
  if (!recording_) return;
  recording_->end();
  writer_->end(std::move(how));
}

void Recorder::on_crash(std::string_view text, bool is_from_outside) {
  // A thread of the underlying world has no strand, and it must not touch the event loop's strand.
  const bool has_strand = std::this_thread::get_id() == loop_thread_ || recording_->is_in_job();
  writer_->write_after_crash(has_strand ? recording_->unwritten() : io::recording::Chunk(),
                             is_from_outside ? EndKind::aborted : EndKind::crashed, text);
}

}  // namespace flight
