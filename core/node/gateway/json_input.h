// core/node/gateway/json_input.h: converts the JSON values that a client sends into serialized requests, in order.
//
// Small values are converted on the loop, in slices, and large ones by a worker. The JSON counts against the memory limit until it is
// converted.
#pragma once

#include <cstddef>
#include <deque>
#include <string>

#include <google/protobuf/descriptor.h>

#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/node/request/slice_queue.h"
#include "core/node/state/off_loop.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

struct GatewayContext;
class JsonInput;

// Gives the worker one value at a time. So a cancelled request frees its JSON at once, and the gateway does not fill the worker's queue,
// which large gRPC transactions need.
class LargeJsonQueue {
 public:
  explicit LargeJsonQueue(OffLoop& off_loop) : off_loop_(off_loop) {}
  ~LargeJsonQueue();
  LargeJsonQueue(const LargeJsonQueue&) = delete;
  LargeJsonQueue& operator=(const LargeJsonQueue&) = delete;

  void add(JsonInput& input);
  void remove(JsonInput& input);

 private:
  class Job;
  void start_next();

  OffLoop& off_loop_;
  base::IntrusiveList<JsonInput> waiting_;
  Job* job_ = nullptr;          // null: the worker has none
  JsonInput* owner_ = nullptr;  // the owner of that job; null: it has stopped
};

class JsonInput final : public base::ListNode<JsonInput>, private Sliced {
 public:
  // Both callbacks may call stop().
  class Listener {
   public:
    // After an error the rest of that text is dropped.
    virtual void on_request(base::Result<std::string> request) = 0;
    virtual void on_input_end() = 0;

   protected:
    ~Listener() = default;
  };

  JsonInput(GatewayContext& context, Listener& listener) : context_(context), listener_(listener) {}

  // `call` and `type` outlive the input, or stop() comes first.
  void start(rpc::HttpCall& call, const google::protobuf::Descriptor& type);
  // Whether there is memory for another text. Requires: started.
  bool has_room_for(std::size_t size) const;
  // Any number of values. The listener may be called before this returns. No effect after stop().
  void add(std::string json, bool is_last);
  void pause(bool is_paused);
  void stop();

 private:
  friend class LargeJsonQueue;
  struct Text {
    std::string json;
    std::size_t converted = 0;  // bytes from its front
    std::size_t counted = 0;    // against the memory limit
  };

  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  bool is_idle() const { return call_ != nullptr && !is_paused_ && !is_with_worker_ && !Sliced::is_linked(); }
  void convert_next();
  void deliver(base::Result<std::string> request);
  void drop_text();
  void schedule();

  GatewayContext& context_;
  Listener& listener_;
  rpc::HttpCall* call_ = nullptr;  // null: stopped
  io::MemoryLedger* memory_ = nullptr;
  const google::protobuf::Descriptor* type_ = nullptr;
  std::deque<Text> texts_;
  std::size_t counted_bytes_ = 0;  // the size of all texts
  bool has_last_ = false;
  bool is_paused_ = false;
  bool is_with_worker_ = false;  // the first text is, or waits for it
};

}  // namespace node
