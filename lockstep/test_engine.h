// lockstep/test_engine.h: the part of TestService (test_service.h) that works on bytes. Nothing here is public API.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockstep/service.h"
#include "lockstep/stream.h"

namespace lockstep::detail {

// A request, given as a message or in protobuf's text format. It refers to its argument and does not copy it.
struct TestRequest {
  TestRequest() = default;
  TestRequest(const google::protobuf::Message& its_message) : message(&its_message) {}
  TestRequest(const char* its_text) : text(its_text) {}
  TestRequest(const std::string& its_text) : text(its_text) {}

  const google::protobuf::Message* message = nullptr;
  std::string_view text;
};

// Its functions are those of TestService. They throw TestFailure.
class TestEngine {
 public:
  using Type = Shape (*)();                         // null: any
  using Slot = std::optional<Result<std::string>>;  // empty while the call waits
  struct Request {
    std::string bytes;
    Delivery delivery;
  };

  static std::shared_ptr<TestEngine> make(ServiceFactory make_service);
  virtual ~TestEngine() = default;

  // The call is cancelled when its slot is destroyed.
  virtual std::shared_ptr<Slot> start(std::string_view method, TestRequest request, const google::protobuf::Message& response) = 0;
  virtual std::unique_ptr<StreamSource> open(std::string_view method, TestRequest request, const google::protobuf::Message& response) = 0;
  virtual void set_caller(std::optional<std::string> caller) = 0;
  virtual void set_metadata(std::string name, std::string value) = 0;

  virtual Time now() const = 0;
  virtual void advance(Duration time) = 0;
  virtual std::size_t run_tasks(std::optional<std::size_t> steps_max) = 0;
  virtual void upgrade(ServiceFactory make_service) = 0;

  virtual std::vector<Request> requests(const std::string& outbox, Type type) = 0;
  virtual Result<std::string> call_delivery_function(const std::string& outbox, std::size_t position) = 0;
  virtual void end_attempt(const std::string& outbox, std::size_t position, Type type, const Result<std::string>& response) = 0;

  virtual std::vector<std::pair<std::string, std::string>> rows(const std::string& table, Type key, Type value) = 0;
  virtual void read(const std::function<void(const Service&)>& reader) = 0;
  virtual std::string history() const = 0;
};

}  // namespace lockstep::detail
