// property_tests/process/embedded/rig.h: embedded members of the service `Features`, in a temporary directory and on free loopback ports.
#pragma once

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/testing/test_features.h"
#include "io/real/descriptor.h"
#include "lockstep/member.h"

namespace embedded {

using namespace std::chrono_literals;
using features::Row;
using service::testing::Features;

inline constexpr lockstep::Duration kLongTime = 120s;  // only a failing test waits for so long

inline Row row(const std::string& key, const std::string& value = {}, const std::string& owner = {}) {
  Row made;
  made.set_key(key);
  made.set_value(value);
  made.set_owner(owner);
  return made;
}

template <typename T>
T value_of(lockstep::Result<T> result) {
  REQUIRE_MESSAGE(static_cast<bool>(result), (result ? "" : result.error().message));
  return std::move(*result);
}

template <typename T>
lockstep::Error error_of(const lockstep::Result<T>& result) {
  REQUIRE_FALSE(static_cast<bool>(result));
  return result.error();
}

inline std::string text_of(const std::optional<lockstep::Error>& error) { return error ? error->message : "none"; }
inline bool says(const lockstep::Error& error, std::string_view text) { return error.message.find(text) != std::string::npos; }

inline void found(const lockstep::Member& member) { REQUIRE(text_of(member.found_cluster()) == "none"); }

// Collects what other threads report.
template <typename T>
class Events {
 public:
  void add(T event) {
    const std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
    changed_.notify_all();
  }
  auto adder() {
    return [this](T event) { add(std::move(event)); };
  }
  template <typename Condition>
  std::vector<T> wait_until(const Condition& holds) {
    std::unique_lock lock(mutex_);
    REQUIRE(changed_.wait_for(lock, kLongTime, [&] { return holds(events_); }));
    return events_;
  }
  std::vector<T> wait_for(std::size_t count) {
    return wait_until([count](const std::vector<T>& events) { return events.size() >= count; });
  }
  template <typename Condition>
  T wait_for_last(const Condition& holds) {
    return wait_until([&holds](const std::vector<T>& events) { return !events.empty() && holds(events.back()); }).back();
  }
  std::vector<T> all() { return wait_for(0); }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<T> events_;
};

class Rig {
 public:
  explicit Rig(std::size_t size = 1) : size_(size) {
    std::string pattern = std::filesystem::temp_directory_path() / "lockstep-embedded-XXXXXX";
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    directory = pattern;
    for (std::size_t i = 0; i <= size; ++i) peer_urls.push_back(free_url());
  }
  Rig(const Rig&) = delete;
  Rig& operator=(const Rig&) = delete;
  ~Rig() { std::filesystem::remove_all(directory); }

  // The founders are the members below the size. The next one joins them.
  lockstep::MemberOptions options(std::size_t member = 0) const {
    std::string cluster;
    for (std::size_t i = 0; i < std::max(size_, member + 1); ++i) cluster += "m" + std::to_string(i) + "=" + peer_urls[i] + ",";
    const std::string name = "m" + std::to_string(member);
    return {.settings = {{"name", name},
                         {"data-dir", directory / name},
                         {"listen-peer-urls", peer_urls[member]},
                         {"initial-cluster", cluster},
                         {"initial-cluster-state", member < size_ ? "new" : "existing"},
                         {"heartbeat-interval", "30"},
                         {"election-timeout", "300"}},
            .log = [](lockstep::LogLevel /*level*/, std::string_view /*line*/) {},
            .timeout = kLongTime};
  }
  lockstep::Member start(std::size_t member = 0) const { return value_of(lockstep::start<Features>(options(member))); }

  // It follows the rules of free_port() in property_tests/support/member.py, so no other test takes the port.
  std::string free_url() {
    for (auto number = static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());; ++number) {
      const auto port = static_cast<std::uint16_t>(10'000 + number % 22'768);
      const std::string name = '\0' + ("lockstep-test-port-" + std::to_string(port));
      sockaddr_un claimed{AF_UNIX, {}};
      name.copy(claimed.sun_path, name.size());
      const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
      io::real::Descriptor claim(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
      const io::real::Descriptor probe(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      const auto claim_size = static_cast<socklen_t>(sizeof claimed.sun_family + name.size());
      if (::bind(claim.get(), reinterpret_cast<const sockaddr*>(&claimed), claim_size) != 0) continue;
      if (::bind(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) continue;
      claims_.push_back(std::move(claim));
      return "http://127.0.0.1:" + std::to_string(port);
    }
  }

  std::filesystem::path directory;
  std::vector<std::string> peer_urls;

 private:
  const std::size_t size_;
  std::list<io::real::Descriptor> claims_;
};

}  // namespace embedded
