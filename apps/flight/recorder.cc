#include "apps/flight/recorder.h"

#include <fcntl.h>
#include <sys/file.h>

#include <filesystem>
#include <utility>

#include "apps/flight/recording_directory.h"
#include "core/node/metrics/process_stats.h"

namespace flight {

namespace {

class StatsWithRecording final : public node::ProcessMonitor {
 public:
  StatsWithRecording(std::shared_ptr<node::ProcessMonitor> process, std::uint64_t bytes_max, std::optional<RecordingWriter>& writer)
      : process_(std::move(process)), bytes_max_(bytes_max), writer_(writer) {}

  node::ProcessStats look() override {
    node::ProcessStats stats = process_->look();
    stats.tape_bytes_max = bytes_max_;
    stats.tape_free_bytes = writer_ ? writer_->free_bytes() : 0;
    return stats;
  }

 private:
  const std::shared_ptr<node::ProcessMonitor> process_;
  const std::uint64_t bytes_max_;
  std::optional<RecordingWriter>& writer_;
};

}  // namespace

Recorder::Recorder(RecordedEnvironment real, const RecorderOptions& options)
    : real_(std::move(real)),
      path_(options.shelf + kCurrent),
      disk_(real_.world.disk,
            [this](const std::string& why) {
              writer_->end({EndKind::discarded, why});
            }),
      below_{real_.world.clock,   real_.world.loop,    disk_, real_.world.network, real_.world.random,
             real_.world.workers, real_.world.observer} {
  io::Observer& log = real_.world.observer;
  const base::Result<std::optional<Recording>> kept = set_aside_current(options.shelf);
  if (!kept) {
    log.log(io::Level::warn, "cannot keep the previous flight recording", {{"error", kept.error().detail}});
  } else if (*kept) {
    log.log(io::Level::warn, "the previous process did not stop cleanly; its flight recording is kept",
            {{"recording", (*kept)->path}, {"end", to_words((*kept)->end)}, {"see", (*kept)->replay_command()}});
  }
  if (options.bytes_max == 0) return;
  real_.config.process = std::make_shared<StatsWithRecording>(real_.config.process, options.bytes_max, writer_);
  std::error_code ignored;  // the next call reports any failure
  if (std::filesystem::create_directories(options.shelf, ignored)) {
    std::filesystem::permissions(options.shelf, std::filesystem::perms::owner_all, ignored);
  }
  base::Status begun = make_directory(path_);
  if (begun && !(begun = begin(options))) {
    disk_.discard();
    remove_tree(path_);
  }
  if (begun) log.log(io::Level::info, "the flight recorder is on", {{"recording", path_}});
  else log.log(io::Level::error, "cannot start the flight recorder; the member runs without it", {{"error", begun.error().detail}});
}

base::Status Recorder::begin(const RecorderOptions& options) {
  if (free_bytes_at(path_) < kFreeBytesMin) return base::fail(base::Code::no_space, "the disk of " + path_ + " is nearly full");
  base::Result<Descriptor> tape = open_file(path_ + kTapeFile, O_WRONLY | O_CREAT | O_EXCL);
  if (!tape) return base::fail(tape.error());
  if (::flock(tape->get(), LOCK_EX) != 0) return system_failure("lock " + path_ + kTapeFile);
  base::Result<Descriptor> end = open_file(path_ + kEndFile, O_WRONLY | O_CREAT | O_EXCL);
  if (!end) return base::fail(end.error());
  base::Result<std::vector<KeptFile>> files = disk_.keep(options.data_directory, path_);
  if (!files) return base::fail(files.error());
  Head head = options.head;
  head.began = {below_.clock.wall_now().nanoseconds - below_.clock.now().since_start().count()};
  head.has_finder = real_.finder != nullptr;
  head.files = std::move(*files);
  if (base::Status written = write_head(path_, head); !written) return written;

  writer_.emplace(std::move(*tape), std::move(*end), RecordingWriter::Options{path_, options.bytes_max, [this] { discard(); }});
  recording_.emplace(below_, *writer_, io::recording::RecordingOptions{.is_complete = false, .redaction = options.redaction});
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
  disk_.discard();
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
  if (!recording_) return real_.world.observer.measures().add(io::Timed::turn, length);
  recording_->on_turn_over(length);
  if (!writer_->has_ended() || std::exchange(has_logged_end_, true)) return;
  real_.world.observer.log(io::Level::warn, "the flight recorder has stopped; the next start of the member begins a new recording",
                           {{"recording", path_}, {"reason", writer_->ending().text}});
}

void Recorder::end(End how) {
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
