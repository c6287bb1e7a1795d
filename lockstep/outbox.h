// lockstep/outbox.h: requests to an outside system, such as a payment service or an object store.
//
//   lockstep::Outbox<Charge, Receipt> charges{this, "charges", send_charge, &Orders::on_charged};
//
// add() records a request atomically with the rest of a write. The leader then calls the *delivery function* with it, on a thread of its
// own, until it returns a response. So a request is delivered at least once, and in no particular order. The response goes through the log,
// and the *result handler* takes effect exactly once.
//
//   Result<Response> delivery_function(const Request& request, const lockstep::Delivery& delivery);
//   void YourService::result_handler(lockstep::Write& at, const Request& request, const Response& response);
//
// The delivery function may block and use any library, but no table. Several calls run at once. An error or an exception means "try again",
// so report a final refusal in the response.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "lockstep/context.h"
#include "lockstep/definition.h"
#include "lockstep/delivery.h"
#include "lockstep/encoding.h"
#include "lockstep/table.h"
#include "lockstep/text.h"

namespace lockstep {
namespace detail {

// The value of a row in an outbox's table. The row's key is the write's index and a number, so later requests have greater keys.
struct OutboxRow {
  std::string key;      // Delivery::key
  std::string request;  // encoded
};
std::optional<OutboxRow> decode_outbox_row(std::string_view value);

// Runs a user's function that is not a handler. It turns exceptions into errors, and keeps the function away from the tables.
Result<std::string> run_outside_handlers(const std::function<Result<std::string>()>& function);

// Calls a typed function on an encoded request, and encodes its response.
template <typename Request, typename Response, typename Function>
Result<std::string> deliver_encoded(std::string_view bytes, const Function& function) {
  Request request{};
  if (!decode(bytes, request)) return Error{Code::internal, "the stored request does not fit the outbox's type"};
  const Result<Response> response = function(request);
  if (!response) return response.error();
  std::string encoded = encode(*response);
  if (Response again{}; !decode(encoded, again)) return Error{Code::internal, "the response has a string field that is not UTF-8"};
  return encoded;
}

class RawOutbox : protected RawTable {
 public:
  const std::string& name() const { return definition_.tables[id_].name; }
  // Returns the number of requests whose result handler has not run yet.
  std::size_t size() const { return rows().size(id_); }
  bool empty() const { return size() == 0; }

 protected:
  RawOutbox(Service* service, std::string name, std::string (*row_text)(std::string_view), Shape (*request_shape)());
  ~RawOutbox() = default;
  std::string add_encoded(const std::string& request);
};

}  // namespace detail

// Holds requests that the leader delivers to an outside system. `Request` and `Response` may be any types that a table can hold.
template <typename Request, typename Response>
class Outbox final : public detail::RawOutbox {
  static_assert(detail::check_value_type<Request>() && detail::check_value_type<Response>());

 public:
  using Function = std::function<Result<Response>(const Request& request, const Delivery& delivery)>;

  template <typename Owner, typename Deliver, typename Handler>
  Outbox(Owner* service, std::string name, Deliver deliver, Handler handler, OutboxOptions options = {})
      : RawOutbox(service, std::move(name), row_text, detail::shape_of<Request>) {
    constexpr bool kDelivers = std::is_invocable_r_v<Result<Response>, const Deliver&, const Request&, const Delivery&>;
    constexpr bool kHandles = std::is_invocable_v<Handler, Owner&, Write&, const Request&, const Response&>;
    static_assert(kDelivers,
                  "an outbox's delivery function must be `lockstep::Result<Response> name(const Request&, const lockstep::Delivery&)`; it "
                  "runs on another thread, so it cannot be a member function of the service or a mutable lambda");
    static_assert(kHandles,
                  "an outbox's result handler must be a member function `void name(lockstep::Write& at, const Request&, const Response&)`");
    if constexpr (kDelivers && kHandles) {
      static_assert(std::is_void_v<std::invoke_result_t<Handler, Owner&, Write&, const Request&, const Response&>>,
                    "an outbox's result handler must return void");
      const auto erased_delivery = [deliver](std::string_view bytes, const Delivery& delivery) {
        return detail::deliver_encoded<Request, Response>(bytes, [&](const Request& request) { return deliver(request, delivery); });
      };
      const auto erased_handler = [this, service, handler](Write& at, std::string_view request, std::string_view response) {
        std::invoke(handler, *service, at, decoded<Request>(request), decoded<Response>(response));
      };
      definition_.tables[id_].handler_address = detail::address_of(handler);
      definition_.outboxes.push_back(
          {id_, options, erased_delivery, erased_handler, detail::bytes_text<Response>, detail::shape_of<Response>});
    }
  }

  // Records a request atomically with the rest of the write, and returns its Delivery::key.
  std::string add(const Request& request) { return add_encoded(detail::encode(request, definition_.run.field_order)); }

 private:
  static std::string row_text(std::string_view value) {
    return detail::bytes_text<Request>(detail::decode_outbox_row(value).value_or(detail::OutboxRow()).request);
  }
};

}  // namespace lockstep
