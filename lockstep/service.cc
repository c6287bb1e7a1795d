#include "lockstep/service.h"

#include <exception>
#include <new>

namespace lockstep {

Condition::Condition(Service* service) : id_(std::to_string(detail::definition_of(*service).condition_count++) + ":") {}

detail::Definition& detail::definition_of(Service& service) { return service.definition_; }

detail::Outcome detail::catch_exceptions(const std::function<Outcome()>& handler) {
  try {
    return handler();
  } catch (const std::bad_alloc&) {
    std::terminate();  // other members may have had enough memory
  } catch (const std::exception& exception) {
    return Error{Code::internal, std::string("the handler threw an exception: ") + exception.what()};
  } catch (...) {
    return Error{Code::internal, "the handler threw an exception"};
  }
}

}  // namespace lockstep
