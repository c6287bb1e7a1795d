#include "io/recording/world.h"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "io/results.h"
#include "io/sim/simulation.h"
#include "io/sim/test_programs.h"
#include "io/work_list.h"

namespace io::recording {
namespace {

using namespace std::chrono_literals;

int hidden = 0;  // state outside the world's interfaces
enum class LooksAside : std::uint8_t { never, to_write_it, to_report_it, before_the_hook };

// Uses a bit of everything: a repeating timer, a job with a file, a WAL file, and an echo of a client's bytes.
class Busy final : public Job, public Completion, public ListenHandler, public StreamHandler {
 public:
  explicit Busy(const World& world, LooksAside looks_aside = LooksAside::never) : world_(world), looks_aside_(looks_aside) {}

  void start() {
    listener_ = std::move(*world_.network.listen({"", 80}, *this));
    queue_ = world_.workers.open_queue("busy");
    world_.clock.arm(timer_, world_.clock.now() + 1ms);
  }
  void stop() { world_.observer.log(Level::info, "stop", {{"rounds", std::int64_t{rounds_}}}); }
  std::uint64_t kilobytes_paid = 0;  // as it has seen at the ends of turns

 private:
  void on_timer() {
    world_.loop.at_end_of_turn(hook_);
    if (!is_working_) queue_->submit(*this);
    is_working_ = true;
    if (++rounds_ < 50)
      world_.clock.arm(timer_,
                       world_.clock.now() + 1ms + base::Duration(below(world_.random.draw("pause", {std::uint64_t(rounds_)}), 1'000'000)));
  }
  void run() override {
    auto file = std::move(*world_.disk.open_page_file("pages", Open::create));
    const std::string text = std::to_string(rounds_ + (looks_aside_ == LooksAside::to_write_it ? hidden : 0));
    // After a divergence every call fails.
    if (file->write(static_cast<std::uint64_t>(rounds_), base::as_bytes(text)) && file->sync()) sum_ += file->size().value();
    if (looks_aside_ == LooksAside::to_report_it) sum_ += static_cast<std::uint64_t>(hidden);
    if (looks_aside_ == LooksAside::before_the_hook) sum_ += world_.random.replay_hook().number(static_cast<std::uint64_t>(hidden));
  }
  void visit_results(ResultVisitor& visitor) override { visitor.visit(sum_); }
  void finished() override {
    is_working_ = false;
    if (log_ == nullptr) {
      base::Result<std::unique_ptr<LogFile>> log = world_.disk.open_log_file("pages");
      if (!log) return;
      log_ = std::move(*log);
    }
    if (!is_logging_) log_->write(100, base::as_bytes(line_), *this);
    is_logging_ = true;
  }
  void complete(base::Status status) override {
    REQUIRE(status);
    is_logging_ = false;
    world_.loop.on_next_turn(hook_);
  }
  void on_end_of_turn() {
    world_.loop.budget().pay(Work::slice);
    kilobytes_paid += world_.loop.budget().count(Work::kilobyte);
  }
  void on_accept(std::unique_ptr<Stream> stream) override {
    stream_ = std::move(stream);
    stream_->set_handler(*this);
  }
  void on_readable() override {
    std::string bytes(64, '\0');
    const ReadResult got = stream_->read(base::as_writable_bytes(bytes));
    static_cast<void>(stream_->write(base::as_bytes(bytes.substr(0, got.count))));
    world_.loop.at_end_of_turn(hook_);
  }
  void on_writable() override {}
  void on_closed(const base::Error& why) override {
    world_.observer.log(Level::info, why.detail);
    stream_.reset();
  }

  const World& world_;
  const LooksAside looks_aside_;
  const std::string line_ = "a line";
  int rounds_ = 0;
  std::uint64_t sum_ = 0;
  bool is_working_ = false;
  bool is_logging_ = false;
  std::unique_ptr<Listener> listener_;
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<LogFile> log_;
  std::unique_ptr<WorkQueue> queue_;
  Timer timer_{[this] { on_timer(); }};
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

class Client final : public sim::Program, private StreamHandler {
 public:
  explicit Client(const World& world) : stream_(world.network.connect({"m1", 80}, *this)) {}

 private:
  void on_readable() override {
    std::string bytes(64, '\0');
    count_ += stream_->read(base::as_writable_bytes(bytes)).count;
    if (count_ < 500) on_writable();
  }
  void on_writable() override { static_cast<void>(stream_->write(base::as_bytes(std::string_view("hello")))); }
  void on_closed(const base::Error&) override {}
  std::size_t count_ = 0;
  std::unique_ptr<Stream> stream_;
};

struct NothingToRedact final : Redaction {
  struct Idle final : Redactor {
    void feed(std::span<char> /*bytes*/) override {}
  };
  std::unique_ptr<Redactor> open(Origin /*origin*/) override { return std::make_unique<Idle>(); }
  bool has_redacted() const override { return false; }
  std::string_view obstacle() const override { return {}; }
  std::uint64_t take_unpaid_kilobytes() override { return kilobytes_of_each_read; }
  std::uint64_t kilobytes_of_each_read = 0;
};

// One run of a member, with its recording if it was recorded.
struct Life final : sim::ProgramFactory {
  explicit Life(bool records, LooksAside aside = LooksAside::never, Redaction* blanks = nullptr)
      : is_recorded(records), looks_aside(aside), redaction(blanks) {
    sim::Simulation sim(7);
    sim::Node& member = sim.add_node("m1");
    sim::Node& client = sim.add_node("c1");
    member.run(*this);
    client.run(*this);
    sim.run_for(1s);
    digest = sim.digest();
    member.crash(sim::CrashKind::process_kill);
  }
  struct Member final : sim::Program {
    Member(Life& of, const World& world) : life(of) {
      if (life.is_recorded) recording = std::make_unique<Recording>(world, life.recorded, RecordingOptions{.redaction = life.redaction});
      busy = std::make_unique<Busy>(recording ? recording->world() : world, of.looks_aside);
      busy->start();
      world.loop.on_next_turn(hook);
    }
    void on_end_of_turn() {
      if (recording) recording->mark(5);
      busy->stop();
    }
    ~Member() override {
      if (recording) recording->end();
      life.kilobytes_paid = busy->kilobytes_paid;
      busy.reset();
    }
    Life& life;
    std::unique_ptr<Recording> recording;
    std::unique_ptr<Busy> busy;
    EndOfTurn hook{[this] { on_end_of_turn(); }};
  };
  std::unique_ptr<sim::Program> start(sim::Node& node) override {
    if (node.name() == "c1") return std::make_unique<Client>(node.world());
    return std::make_unique<Member>(*this, node.world());
  }
  const bool is_recorded;
  const LooksAside looks_aside;
  Redaction* const redaction;
  std::uint64_t kilobytes_paid = 0;
  base::Hash128 digest;
  MemoryRecording recorded;
};

// Runs the same member again, from its recording.
struct Again final : Driver {
  explicit Again(Life& life) : playback(life.recorded, *this), busy(playback.world(), life.looks_aside) {
    busy.start();
    playback.play();
  }
  void on_mark(std::uint64_t number, std::string_view /*bytes*/) override {
    CHECK_EQ(number, 5);
    busy.stop();
    ++mark_count;
  }
  Playback playback;
  Busy busy;
  int mark_count = 0;
};

}  // namespace

TEST_CASE("a run is replayed from its recording alone, and recording does not change it") {
  Life life(true);
  CHECK_EQ(life.digest, Life(false).digest);
  const Again again(life);
  CHECK_EQ(again.playback.difference(), "");
  CHECK_EQ(again.mark_count, 1);
  CHECK_GT(again.playback.input_count(), 400);
}

TEST_CASE("a dependency outside the world is detected") {
  struct Case {
    LooksAside aside;
    std::string_view difference;
  };
  for (const Case& c :
       {Case{LooksAside::to_write_it, "the member writes a file"}, Case{LooksAside::to_report_it, "a job's result differs"}}) {
    CAPTURE(c.difference);
    hidden = 1;
    Life life(true, c.aside);
    hidden = 2;
    CHECK_NE(Again(life).playback.difference().find(c.difference), std::string::npos);
  }
}

TEST_CASE("two playbacks name the same difference only if they wrote the same bytes") {
  const auto difference_with = [](int seen) {
    hidden = 1;
    Life life(true, LooksAside::to_write_it);
    hidden = seen;
    return Again(life).playback.difference();
  };
  CHECK_EQ(difference_with(2), difference_with(2));
  CHECK_NE(difference_with(2), difference_with(3));
}

TEST_CASE("a value passed through the replay hook is the same in a replay") {
  hidden = 1;
  Life life(true, LooksAside::before_the_hook);
  hidden = 2;
  CHECK_EQ(Again(life).playback.difference(), "");
}

TEST_CASE("a read that must be redacted is short, and the next one has the rest") {
  sim::Simulation sim(7);
  sim::Node& node = sim.add_node("m1");
  MemoryRecording recorded;
  NothingToRedact redaction;
  Recording recording(node.world(), recorded, {.redaction = &redaction});
  sim::testing::TestServer server;
  server.listener = recording.world().network.listen({"", 80}, server).value();
  sim::testing::TestPeer client;
  client.stream = node.world().network.connect({"m1", 80}, client);
  sim.run_for(1s);
  Stream& accepted = *server.peers.at(0)->stream;
  accepted.pause_reading(true);
  std::string bytes(100'000, 'x');
  client.send(bytes);
  sim.run_for(1s);
  CHECK_EQ(accepted.read(base::as_writable_bytes(bytes)).count, 65'536);
  CHECK_EQ(accepted.read(base::as_writable_bytes(bytes)).count, bytes.size() - 65'536);
}

TEST_CASE("redaction is charged to the turn of the read, also in a replay") {
  NothingToRedact redaction;
  redaction.kilobytes_of_each_read = 3;
  Life life(true, LooksAside::never, &redaction);
  CHECK_GE(life.kilobytes_paid, 3 * 100);  // the client says hello a hundred times
  const Again again(life);
  CHECK_EQ(again.playback.difference(), "");
  CHECK_EQ(again.busy.kilobytes_paid, life.kilobytes_paid);
}

TEST_CASE("a record is encoded as the format specifies, and a truncated one is rejected") {
  RecordBuffer buffer;
  buffer.add({.entry = Entry::read, .object = 300, .number = 1, .bytes = "hi"});
  CHECK_EQ(buffer.bytes(), "\x17\x15\xac\x02\x01\x02hi");
  for (std::size_t size = 0; size <= buffer.bytes().size(); ++size) {
    std::string_view bytes = buffer.bytes().substr(0, size);
    const std::optional<Record> record = take_record(bytes);
    REQUIRE_EQ(record.has_value(), size == buffer.bytes().size());
    if (record) CHECK((record->object == 300 && record->asked == 0 && record->number == 1 && record->bytes == "hi" && bytes.empty()));
  }
}

}  // namespace io::recording
