// sim/node/client/caller.h: the requests of a client that has several under way, with one member at a time.
//
// Who gets no answer goes to another member. Whatever else waits then is over without an answer, too.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/rpc/client.h"
#include "io/world.h"
#include "sim/node/client/server_choice.h"
#include "sim/node/client/wait_reporter.h"

namespace sim::inline lockstep_internal {

class Caller {
 public:
  // With the answer if the status is good. (A function and no interface, as in kv.h.)
  using Then = std::function<void(const rpc::Status& status, std::string_view answer)>;

  Caller(const io::World& world, ServerChoiceOptions servers, base::Duration patience, WaitReporter waits = {});
  ~Caller();  // calls no callback
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  void ask(std::string_view path, const std::string& request, Then then);
  // For a response that waits for other clients. Its timeout is no reason to switch members, and the client reports the wait itself.
  void ask_and_wait(std::string_view path, const std::string& request, Then then, base::Duration timeout);
  // Opens a stream, and leaves with the first answer.
  void ask_stream(std::string_view path, const std::string& request, Then then);
  // Like ask_and_wait(), for a stream. `each` gets every response, and `then` only the status.
  void follow_stream(std::string_view path, const std::string& request, std::function<void(std::string_view answer)> each, Then then,
                     base::Duration timeout);
  const WaitReporter& waits() const { return waits_; }
  // Shown with whatever is asked from now on; empty: none.
  void use_token(std::string token) { token_ = std::move(token); }
  std::uint32_t server() const { return server_.number(); }
  void go_elsewhere();
  // Leaves a member that stays broken.
  void on_calm();

 private:
  class Call;
  enum class Patience : bool {
    usual,   // who lets it wait for so long is not there
    longer,  // the answer may have to wait for others; not to get one is no reason to go elsewhere
  };

  Call& begin(std::string_view path, Then then, Patience patience, bool is_stream);
  rpc::CallOptions options(base::Duration timeout) const;
  void report_wait(const Call& call, std::string_view failure) const;
  void on_over(Call& call, const rpc::Status& status);

  const io::World& world_;
  ServerChoice server_;
  const base::Duration patience_;
  const WaitReporter waits_;
  std::unique_ptr<rpc::Channel> channel_;
  std::list<std::unique_ptr<rpc::Channel>> draining_;  // they take no new calls, as after a GOAWAY, and still end those that they have
  std::list<std::unique_ptr<Call>> calls_;
  std::string token_;
};

}  // namespace sim
