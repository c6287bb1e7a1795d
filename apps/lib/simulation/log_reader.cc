#include "apps/lib/simulation/log_reader.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "core/rpc/client.h"
#include "sim/alarms.h"

namespace simulation::inline lockstep_internal {

namespace {

constexpr base::Duration kPollInterval = std::chrono::milliseconds(10);
constexpr base::Duration kPollRetryDelay = std::chrono::milliseconds(100);
constexpr base::Duration kPollTimeout = std::chrono::seconds(3);

}  // namespace

class LogReader::Poller final : private rpc::ClientCall {
 public:
  Poller(LogReader& reader, io::Address address) : reader_(reader), address_(std::move(address)), alarms_(reader.world_.clock) { poll(); }

  std::string name() const { return io::to_text(address_); }

  bool has_result = false;
  std::string failure;            // the error of the last poll
  base::LogIndex first_retained;  // zero after a failure

 private:
  void poll() {
    if (channel_ == nullptr) channel_ = std::make_unique<rpc::Channel>(reader_.world_, address_, rpc::ChannelOptions(), nullptr);
    rpc::CallOptions options;
    options.deadline = reader_.world_.clock.now() + kPollTimeout;
    channel_->unary(node::kReadLogPath, node::encode_log_request(reader_.next_), options, *this);
  }

  void on_message(std::string_view message) override { response_ = message; }
  void on_status(const rpc::Status& status) override {
    has_result = true;
    std::optional<node::LogPage> page = node::decode_log_page(std::exchange(response_, {}));
    if (status.code == rpc::StatusCode::ok && page) {
      failure.clear();
      first_retained = page->first_retained;
      reader_.on_page(*this, std::move(*page));
      return alarms_.after(kPollInterval, [this] { poll(); });
    }
    failure = status.code == rpc::StatusCode::ok ? "the response is malformed" : to_text(status);
    first_retained = {};
    if (status.code == rpc::StatusCode::unimplemented) {
      reader_.fatal_error_ = name() + " does not serve its log; start each member of " + reader_.service_ + " with --enable-log-api";
    } else if (status.code == rpc::StatusCode::permission_denied) {
      reader_.fatal_error_ = name() + " refuses to serve its log; give the members' data directories in --endpoints, or " +
                             "--cert and --key of a client in their --admin-names";
    }
    channel_.reset();
    alarms_.after(kPollRetryDelay, [this] { poll(); });
  }

  LogReader& reader_;
  const io::Address address_;
  sim::Alarms alarms_;
  std::unique_ptr<rpc::Channel> channel_;
  std::string response_;
};

LogReader::LogReader(const io::World& world, const std::vector<io::Address>& members, std::string service,
                     std::function<void(base::Entry)> on_entry)
    : world_(world), service_(std::move(service)), on_entry_(std::move(on_entry)) {
  for (const io::Address& member : members) pollers_.push_back(std::make_unique<Poller>(*this, member));
}

LogReader::~LogReader() = default;

bool LogReader::has_started() const {
  return next_.value() > 1 && std::all_of(pollers_.begin(), pollers_.end(), [](const auto& poller) { return poller->has_result; });
}

std::string LogReader::problems() const {
  std::string lines;
  for (const std::unique_ptr<Poller>& poller : pollers_) {
    if (!poller->failure.empty()) lines += "\n  " + poller->name() + ": " + poller->failure;
    if (poller->first_retained > next_) lines += "\n  " + poller->name() + ": no longer has entry " + base::to_text(next_) + " of the log";
  }
  return lines;
}

void LogReader::on_page(Poller& poller, node::LogPage page) {
  if (!cluster_) {
    cluster_ = page.cluster;
    caller_ = page.caller;
  }
  if (page.service != service_) {
    fatal_error_ = poller.name() + " runs " + page.service + ", and this program tests " + service_;
  } else if (page.cluster != *cluster_) {
    fatal_error_ = "the endpoints belong to different clusters; name the members of one";
  } else if (page.caller != caller_) {
    fatal_error_ = "the members see different names for this client; use the same TLS settings for all of them";
  } else if (std::all_of(pollers_.begin(), pollers_.end(), [this](const auto& one) { return one->first_retained > next_; })) {
    fatal_error_ = "the check needs the whole log, but no member has entry " + base::to_text(next_) +
                   " any more; start a new cluster on empty data directories";
  }
  for (base::Entry& entry : page.entries) {
    if (entry.id.index != next_ || !fatal_error_.empty()) continue;
    next_ = next_.next();
    on_entry_(std::move(entry));
  }
}

}  // namespace simulation
