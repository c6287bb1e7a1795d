// core/service/testing/test_script.h: a service whose requests are small scripts, and a cluster of it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <tuple>
#include <utility>

#include "core/service/testing/test_cluster.h"
#include "lockstep/service.h"
#include "script.pb.h"

namespace service::testing {

inline script::Text text(std::string words) {
  script::Text message;
  message.set_text(std::move(words));
  return message;
}

// A write is a list of steps: `put KEY VALUE`, `erase KEY`, `add` (to a counter, and responds with it), `timer KEY MILLISECONDS`, `cancel
// KEY`, `take KEY` (erases it, or waits for it), `fail`, `now`, `version` and `custom`. A read is `KEY`, or empty for all rows.
class Script : public lockstep::Service {
 public:
  explicit Script(std::uint32_t version = 1) : Service("script.Script", version) {
    method("Write", &Script::write);
    method("Read", &Script::read);
    if (version >= 2) method("Later", &Script::write).since(2);
    session_timeout(60s);
  }

  std::function<std::string(Script&, lockstep::Write&)> custom;
  lockstep::Table<std::string, std::string> rows{this, "rows"};
  lockstep::Set<std::tuple<std::string, std::int64_t>> pairs{this, "pairs"};
  lockstep::Value<std::int64_t> counter{this, "counter"};
  lockstep::Timers<std::string> timers{this, "timers", &Script::on_timer};
  lockstep::Condition has_row{this};

 private:
  lockstep::OrWait<script::Text> write(lockstep::Write& at, const script::Text& request) {
    std::istringstream words(request.text());
    std::string response;
    for (std::string step, key, value; words >> step;) {
      if (step == "put" || step == "erase" || step == "timer" || step == "cancel" || step == "take") words >> key;
      if (step == "put" || step == "timer") words >> value;
      if (step == "put") put(at, key, value);
      if (step == "erase") rows.erase(key);
      if (step == "add") counter.set(counter.get() + 1);
      if (step == "add") response = std::to_string(counter.get());
      if (step == "timer") timers.set(key, at.now + std::chrono::milliseconds(std::stoll(value)));
      if (step == "cancel") timers.cancel(key);
      if (step == "take") response = rows.get(key).value_or("");
      if (step == "take" && !rows.erase(key)) return at.wait_for(has_row, key);
      if (step == "fail") return lockstep::Error{lockstep::Code::aborted, "failed"};
      if (step == "now") response = std::to_string(at.now.time_since_epoch().count());
      if (step == "version") response = std::to_string(at.version);
      if (step == "custom") response = custom(*this, at);
    }
    return text(response);
  }

  script::Text read(const script::Text& request) const {
    if (!request.text().empty()) return text(rows.get(request.text()).value_or(""));
    std::string all;
    for (const auto& [key, value] : rows) all.append(key).append("=").append(value).append(" ");
    return text(all);
  }

  void put(lockstep::Write& at, const std::string& key, const std::string& value) {
    rows.put(key, value);
    at.notify(has_row, key);
  }

  // Counts its firings in the row of its key.
  void on_timer(lockstep::Write& at, const std::string& key) {
    put(at, key, rows.get(key).value_or("") + "!");
    if (key == "throws") static_cast<void>(std::stoi(key));
  }
};

class ScriptCluster : public TestCluster {
 public:
  explicit ScriptCluster(std::size_t size) : TestCluster(size, [] { return std::make_unique<Script>(); }) {}

  void set_custom(const std::function<std::string(Script&, lockstep::Write&)>& custom, std::size_t first_member = 0) {
    for (std::size_t i = first_member; i < members.size(); ++i) {
      members[i]->make_service = [custom] {
        auto service = std::make_unique<Script>();
        service->custom = custom;
        return service;
      };
    }
  }
  // So that a member that misses a hundred entries needs a snapshot.
  void keep_short_logs() {
    for (const std::unique_ptr<TestMember>& member : members) {
      node::Tuning& tuning = member->options.tuning;
      tuning.catch_up_entries = 0;
      tuning.truncate_step_entries = 1;
      tuning.kept_entries_max = 60;
      tuning.log_segment_bytes = 16U << 10U;
    }
  }

  // The response's text, or `CODE: message`.
  std::string outcome(const TestCall& call) {
    const lockstep::Result<script::Text> result = finish<script::Text>(call);
    return result ? result->text() : rpc::to_text(*call.status);
  }
  std::unique_ptr<TestCall> begin_write(std::size_t member, std::string steps, const rpc::CallOptions& options = {}) {
    return begin_call(member, "/script.Script/Write", text(std::move(steps)).SerializeAsString(), options);
  }
  std::string write(std::size_t member, std::string steps, const rpc::CallOptions& options = {}) {
    return outcome(*begin_write(member, std::move(steps), options));
  }
  std::string read(std::size_t member, std::string key = {}) {
    return outcome(*begin_call(member, "/script.Script/Read", text(std::move(key)).SerializeAsString()));
  }
  bool has_metric(std::size_t member, const std::string& line) {
    return members[member]->server->metrics().find("\n" + line + "\n") != std::string::npos;
  }
};

}  // namespace service::testing
