#include "io/real/wal_thread.h"

#include <sys/epoll.h>

#include <chrono>
#include <thread>
#include <utility>

#include "core/base/assert.h"

namespace io::real::inline lockstep_internal {

WalThread::WalThread(RealLoop& loop) : loop_(loop), id_(loop.enroll(*this)) {
  loop_.watch(id_, answers_.descriptor(), EPOLLIN | EPOLLET);
  thread_ = start_thread("log", [this] { run(); });
}

WalThread::~WalThread() { abandon(); }

void WalThread::abandon() {
  if (abandoned_) return;
  abandoned_ = true;
  requests_.close();
  thread_.join();
  loop_.retire(id_);
  hook_.cancel();
}

void WalThread::request(const Request& request) {
  if (abandoned_) return;
  ++request.file->in_flight_;
  if (gathered_.empty()) loop_.at_hand_off(hook_);
  gathered_.push_back(request);
}

void WalThread::on_end_of_turn() { requests_.hand_over(gathered_); }

void WalThread::on_ready(std::uint32_t /*events*/) {
  answers_.take(arrived_);
  for (Answer& answer : arrived_) {
    if (abandoned_) break;
    ASSERT(answer.file->in_flight_ > 0);
    --answer.file->in_flight_;
    (answer.is_sync ? answer.file->times_.sync : answer.file->times_.write) = answer.took;
    answer.done->complete(std::move(answer.status));
  }
  arrived_.clear();
}

void WalThread::run() {
  std::vector<Request> batch;
  std::vector<Answer> answers;
  while (requests_.take(batch)) {
    for (const Request& request : batch) {
      if (requests_.is_closed()) return;
      const auto began = std::chrono::steady_clock::now();
      base::Status status = request.file->perform(request);
      answers.push_back(Answer{request.file, request.done, std::move(status), request.data.empty(), std::chrono::steady_clock::now() - began});
    }
    batch.clear();
    answers_.hand_over(answers);
  }
}

RealLogFile::~RealLogFile() { ASSERT(in_flight_ == 0 || thread_.is_abandoned()); }

void RealLogFile::write(std::uint64_t offset, std::span<const std::byte> data, Completion& done) {
  ASSERT(!data.empty());
  thread_.request(WalThread::Request{this, offset, data, &done});
}

void RealLogFile::sync(Completion& done) { thread_.request(WalThread::Request{this, 0, {}, &done}); }

bool RealLogFile::is_within_file(const WalThread::Request& request) {
  const base::Result<std::uint64_t> size = file_.size();
  return !request.data.empty() && size && request.offset + request.data.size() <= *size;
}

base::Status RealLogFile::perform(const WalThread::Request& request) {
  if (failure_) return base::fail(*failure_);
  constexpr auto kRest = std::chrono::milliseconds(100);
  base::Status status = request.data.empty() ? file_.sync() : file_.write(request.offset, request.data);
  while (!status && status.error().code == base::Code::no_space && is_within_file(request) && waits_for_space_ &&
         !thread_.requests_.is_closed()) {
    std::this_thread::sleep_for(kRest);
    status = file_.write(request.offset, request.data);
  }
  if (!status) failure_ = status.error();
  return status;
}

}  // namespace io::real
