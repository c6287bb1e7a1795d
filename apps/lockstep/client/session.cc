#include "apps/lockstep/client/session.h"

#include <utility>

#include "apps/lockstep/client/server_process.h"

namespace lockstep {

namespace {

constexpr base::Duration kLoginTimeout = std::chrono::seconds(30);

}  // namespace

BenchSession::BenchSession(BenchWorld& world, const io::Address& address, int pid, base::Duration stall_timeout, SessionListener& listener)
    : bench_(world), address_(address), pid_(pid), stall_timeout_(stall_timeout), listener_(listener), login_(world.login()) {
  watch_for_stalls();
}

rpc::Channel& BenchSession::connect() {
  rpc::ChannelListener* const listener = this;
  channels_.push_back(std::make_unique<rpc::Channel>(bench_.world(), address_, rpc::ChannelOptions{}, listener));
  return *channels_.back();
}

base::Status BenchSession::perform() {
  while (!is_over_) {
    bench_.real().run_turn(base::Duration(-1));
    if (bench_.is_interrupted()) fail(base::Code::unavailable, "interrupted");
  }
  return failure_ ? base::fail(*failure_) : base::Status();
}

void BenchSession::fail(base::Code code, std::string why) {
  if (!is_over_) failure_ = base::Error{code, std::move(why)};
  is_over_ = true;
}

void BenchSession::on_connected() {
  if (++connected_ != channels_.size() || is_over_) return;
  if (bench_.login().has_user()) return log_in();
  has_begun_ = true;
  listener_.on_all_connected();
}

void BenchSession::log_in() {
  if (!login_.is_open()) login_.start(*channels_.front(), bench_.world().clock.now() + kLoginTimeout, *this);
}

void BenchSession::complete(base::Status logged_in) {
  if (is_over_) return;
  if (!logged_in) return fail(logged_in.error().code, to_text(address_) + ": " + logged_in.error().detail);
  if (std::exchange(has_begun_, true)) listener_.on_new_token();
  else listener_.on_all_connected();
}

void BenchSession::on_disconnected(const base::Error& why) {
  fail(base::Code::io, (connected_ < channels_.size() ? "cannot connect to " : "lost the connection to ") + to_text(address_) + ": " + why.detail);
}

void BenchSession::on_timer() {
  if (progress_ == progress_at_look_) listener_.on_stall();
  if (!is_over_) watch_for_stalls();
}

void BenchSession::watch_for_stalls() {
  progress_at_look_ = progress_;
  const io::World& world = bench_.world();
  world.clock.arm(timer_, world.clock.now() + stall_timeout_);
}

void BenchSession::begin() {
  server_cpu_at_begin_ = process_cpu_seconds(pid_).value_or(0);
  client_cpu_at_begin_ = own_cpu_seconds();
  begun_at_ = BenchClock::now();
}

RunCosts BenchSession::costs() const {
  const std::optional<double> server_cpu = process_cpu_seconds(pid_);
  return {seconds_since(begun_at_), own_cpu_seconds() - client_cpu_at_begin_, server_cpu ? *server_cpu - server_cpu_at_begin_ : 0};
}

BenchClock::time_point BenchSession::due(std::uint64_t number, double rate, BenchClock::time_point now) const {
  if (rate == 0) return now;
  return begun_at_ + std::chrono::duration_cast<BenchClock::duration>(std::chrono::duration<double>(static_cast<double>(number) / rate));
}

}  // namespace lockstep
