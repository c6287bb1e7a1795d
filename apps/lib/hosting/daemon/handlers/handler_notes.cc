#include "apps/lib/hosting/daemon/handlers/handler_notes.h"

#include <utility>

namespace hosting::inline lockstep_internal {

namespace {

// The handler that this thread runs.
struct NotedHandler {
  service::RunningNote::Slot* slot = nullptr;  // null: it has no note
  bool is_delivery = false;
};
thread_local NotedHandler noted_handler;

}  // namespace

void HandlerNotes::on_member_starting(const std::string& data_directory, const lockstep::detail::Definition& definition,
                                      base::Duration /*handler_timeout*/) {
  if (files_) return files_->on_starting();
  files_.emplace(data_directory, definition, mirror_);
  notes_.emplace(data_directory, mirror_);
  mirror_.start();
}

void HandlerNotes::enter(const service::RunningHandler& handler) {
  if (files_ && handler.record) noted_handler = {files_->enter(*handler.record, handler.may_block), handler.may_block};
}

void HandlerNotes::leave() {
  const NotedHandler noted = std::exchange(noted_handler, {});
  if (noted.slot != nullptr) files_->leave(*noted.slot, noted.is_delivery);
}

void HandlerNotes::set_storing(const std::optional<service::CrashRecord>& place) {
  if (files_) files_->set_storing(place);
}

void HandlerNotes::on_schema(const std::string& schema) {
  if (notes_) notes_->copy_schema(schema);
}

void HandlerNotes::on_stopping() {
  if (files_) files_->on_stopping();
}

}  // namespace hosting
