#include "sim/etcd/watch/watch_waits.h"

#include <doctest/doctest.h>

#include <string>

#include "sim/etcd/model/txn_model.h"

namespace sim::etcd {

namespace {

using namespace std::chrono_literals;

// At 1 s the client requests a watcher for the key `a`. Members send progress notifications every 10 s.
struct WaitingWatcher {
  void request_watcher(bool wants_progress = false) {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key("a");
    request.mutable_create_request()->set_progress_notify(wants_progress);
    stream.on_create(0, request.create_request());
    waits.on_request(request, 1s);
  }
  void create_watcher(bool wants_progress = false) {
    request_watcher(wants_progress);
    etcdserverpb::WatchResponse response;
    response.set_created(true);
    receive(response, 1s);
  }
  void request_progress(base::Duration now) {
    etcdserverpb::WatchRequest request;
    request.mutable_progress_request();
    stream.on_progress_request();
    waits.on_request(request, now);
  }
  void receive(etcdserverpb::WatchResponse response, base::Duration now) {
    response.mutable_header()->set_revision(model.revision());
    stream.on_response(response);
    waits.on_response(response, now);
    REQUIRE(findings.is_clean());
  }
  void put(const std::string& key, base::Duration now) {
    model.put(key, "value");
    oracle.on_committed(now);
  }
  // Returns each wait with the seconds by which it exceeds its allowance.
  std::string waits_at(base::Duration now) const {
    std::string text;
    for (const ClientWait& wait : waits.open_waits(now))
      text += std::string(wait.what) + " " + std::to_string((wait.waited - wait.allowance) / 1s);
    return text;
  }

  Model model;
  Findings findings;
  WatchOracle oracle{model, 100s, findings};
  WatchStream stream{oracle, 0};
  WatchWaits waits{oracle, stream, 10s};
};

}  // namespace

TEST_CASE_FIXTURE(WaitingWatcher, "a client waits for the creation of its watcher, but not while it does not read") {
  request_watcher();
  CHECK_EQ(waits_at(5s), "the creation of a watcher 4");
  waits.pause_until(4s);
  CHECK_EQ(waits_at(3s), "");
  CHECK_EQ(waits_at(5s), "the creation of a watcher 1");
}

TEST_CASE_FIXTURE(WaitingWatcher, "a watcher waits for an event from its commit until it arrives") {
  create_watcher();
  put("b", 2s);
  CHECK_EQ(waits_at(3s), "");
  put("a", 3s);
  CHECK_EQ(waits_at(5s), "a watch event 2");
  etcdserverpb::WatchResponse response;
  *response.add_events()->mutable_kv() = to_wire(*model.find("a", model.revision()));
  receive(response, 5s);
  CHECK_EQ(waits_at(9s), "");
}

TEST_CASE_FIXTURE(WaitingWatcher, "a client waits for the cancellation of its watcher") {
  create_watcher();
  etcdserverpb::WatchRequest request;
  request.mutable_cancel_request()->set_watch_id(0);
  stream.on_cancel(0);
  waits.on_request(request, 2s);
  CHECK_EQ(waits_at(5s), "the cancellation of a watcher 3");
  etcdserverpb::WatchResponse response;
  response.set_canceled(true);
  receive(response, 5s);
  CHECK_EQ(waits_at(9s), "");
}

TEST_CASE_FIXTURE(WaitingWatcher, "only an idle stream with watchers waits for the response to a progress request") {
  request_progress(900ms);
  create_watcher();
  request_progress(1500ms);
  CHECK_EQ(waits_at(3s), "");
  request_progress(3s);
  CHECK_EQ(waits_at(5s), "the response to a progress request 2");
  SUBCASE("it arrives") {
    etcdserverpb::WatchResponse response;
    response.set_watch_id(-1);
    receive(response, 5s);
  }
  SUBCASE("the store changes") { put("b", 3s); }
  CHECK_EQ(waits_at(9s), "");
}

TEST_CASE_FIXTURE(WaitingWatcher, "a watcher with progress_notify waits at most two intervals and their jitter") {
  create_watcher(true);
  CHECK_EQ(waits_at(24s), "a progress notification 1");
  receive({}, 24s);
  CHECK_EQ(waits_at(46s), "a progress notification 0");
}

}  // namespace sim::etcd
