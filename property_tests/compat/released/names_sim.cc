// names_sim: what the pages for authors (docs/replace-etcd/testing-clients.md, docs/service/raw-state-machine.md) named at 1778173 and no example of that time uses:
// it is still there, and does what it did.
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "apps/runs/program.h"
#include "core/base/codec.h"
#include "core/peer/member.h"
#include "core/replica/state_machine.h"
#include "core/rpc/server.h"
#include "io/world.h"
#include "sim/etcd/application.h"
#include "sim/etcd/kv.h"
#include "sim/etcd/requests.h"
#include "sim/plain.h"
#include "sim/tenant.h"

namespace {

using namespace sim::etcd;
using std::chrono::milliseconds;

// docs/service/raw-state-machine.md: for services that outgrow the ready-made parts.
static_assert(std::is_base_of_v<replica::StateMachine, replica::FileMachine>);
static_assert(std::is_class_v<peer::Member> && std::is_class_v<peer::PlainServer> && std::is_class_v<rpc::Server>);
static_assert(std::has_virtual_destructor_v<sim::Tenant>);

class Judge final : public sim::PlainJudge {
 public:
  explicit Judge(sim::PlainRun& run) : run_(run) {}
  void on_committed(base::LogIndex, std::string_view) override {}
  void on_asked(const sim::PlainRequest&) override {}
  void on_answered(const sim::PlainRequest&, std::string_view) override {}
  void on_lost(const sim::PlainRequest&) override {}
  void on_left(base::LogIndex, std::string_view) override { run_.fail("never"); }

 private:
  sim::PlainRun& run_;
};
static_assert(!std::is_abstract_v<Judge>);

bool is_codec_as_it_was() {
  std::string bytes;
  base::ByteWriter out(bytes);
  out.u8(1);
  out.u16(2);
  out.u32(3);
  out.u64(4);
  out.bytes("five");
  base::ByteReader in(bytes);
  const bool is_equal = in.u8() == 1 && in.u16() == 2 && in.u32() == 3 && in.u64() == 4 && in.bytes() == "five" && in.ok() && in.at_end();
  in.u8();  // a reader never fails, but says
  return is_equal && !in.ok();
}

// docs/replace-etcd/testing-clients.md.
class Names final : public Application {
 public:
  explicit Names(Run& run) : run_(run) {}
  std::unique_ptr<Process> start(Machine& machine) override;
  void at_end() override {
    for (const auto& [key, value] : run_.committed().under("name/")) run_.check(value == "x", "a foreign value (" + key + ")");
    if (run_.committed().value("done") != "yes") run_.fail("what was put last is not there");
  }

 private:
  Run& run_;
};

// Each has a key of its own, and calls process 0.
class Asker final : public Process, private io::ListenHandler, private io::StreamHandler {
 public:
  explicit Asker(Machine& machine) : machine_(machine), kv_(machine), key_("name/" + std::to_string(machine.number())) {
    machine_.check(machine.number() < machine.count(), "there are fewer processes than their numbers say");
    if (machine.number() != 0) return;
    auto listener = machine.world().network.listen({"", kPort}, *this);
    machine_.check(listener.has_value(), "process 0 cannot listen");
    if (listener) listener_ = std::move(*listener);
  }

  void begin(const Job& job) override {
    machine_.check(job.attempt == 0, "no process was killed");
    if (job.what == "ask") put();
    else call();
  }

 private:
  static constexpr std::uint16_t kPort = 7000;

  void again(void (Asker::*step)()) {
    const base::Instant asked = machine_.world().clock.now();
    machine_.after(milliseconds(20), [this, step, asked] {
      machine_.check(machine_.world().clock.now() > asked, "its clock stands still");
      (this->*step)();
    });
  }

  void put() {
    kv_.put(put_request(key_, "x"), [this](const Answer<etcdserverpb::PutResponse>& answer) {
      if (answer.fate != Fate::done) return again(&Asker::put);
      read();
    });
  }
  void read() {
    kv_.range(range_request(key_), [this](const Answer<etcdserverpb::RangeResponse>& answer) {
      if (!answer.is_done()) return again(&Asker::read);
      machine_.check(answer.response.kvs_size() == 1 && answer.response.kvs(0).value() == "x", "its own value is not there");
      future_ = answer.response.header().revision() + 1'000'000;
      compact();
    });
  }
  // What is refused is certainly without effect, and says why.
  void compact() {
    etcdserverpb::CompactionRequest request;
    request.set_revision(future_);
    kv_.compact(request, [this](const Answer<etcdserverpb::CompactionResponse>& answer) {
      if (answer.fate == Fate::unknown) return again(&Asker::compact);
      machine_.check(answer.fate == Fate::refused && !answer.status.message.empty(), "the future was compacted");
      erase();
    });
  }
  void erase() {
    kv_.erase(erase_request(key_), [this](const Answer<etcdserverpb::DeleteRangeResponse>& answer) {
      if (!answer.is_done()) return again(&Asker::erase);
      machine_.end_job();
    });
  }

  void call() {
    machine_.check(machine_.is_calm(), "the recovery phase starts late");
    stream_ = machine_.world().network.connect({"c0", kPort}, *this);
  }
  void finish_call() {
    kv_.put(put_request("done", "yes"), [this](const auto& answer) {
      if (!answer.is_done()) return again(&Asker::finish_call);
      machine_.end_job();
    });
  }
  void on_accept(std::unique_ptr<io::Stream> stream) override {
    stream->set_handler(*this);
    accepted_.push_back(std::move(stream));
  }
  void on_readable() override {}
  void on_writable() override {
    if (!std::exchange(is_connected_, true)) finish_call();
  }
  void on_closed(const base::Error&) override {
    if (!is_connected_) again(&Asker::call);
  }

  Machine& machine_;
  Kv kv_;
  const std::string key_;
  std::int64_t future_ = 0;
  std::unique_ptr<io::Listener> listener_;
  std::unique_ptr<io::Stream> stream_;
  std::vector<std::unique_ptr<io::Stream>> accepted_;
  bool is_connected_ = false;
};

std::unique_ptr<Process> Names::start(Machine& machine) { return std::make_unique<Asker>(machine); }

void draw(Draft& draft) {
  draft.set_processes(3);
  for (std::uint32_t process = 0; process < draft.processes(); ++process) {
    draft.add(process, draft.between("ask-at", {process}, milliseconds(500), draft.faults_until()), "ask");
  }
  draft.add(1, draft.faults_until() + milliseconds(500), "call");
}

}  // namespace

int main(int argc, char** argv) {
  if (!is_codec_as_it_was()) return 1;
  runs::Program program{"names_sim", "1", {}};
  program.scenarios.push_back(make_scenario(
      {"names", "what was named is there", draw, [](Run& run) -> std::unique_ptr<Application> { return std::make_unique<Names>(run); }}));
  if (argc > 1) return runs::run(program, argc, argv);
  std::printf("%s", runs::usage(program).c_str());
  return 0;
}
