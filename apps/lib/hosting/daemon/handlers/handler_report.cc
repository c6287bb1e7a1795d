#include "apps/lib/hosting/daemon/handlers/handler_report.h"

#include <vector>

#include "core/base/text.h"
#include "io/real/log_fatal.h"

namespace hosting::inline lockstep_internal {

namespace {

constexpr std::size_t kFunctionsInSummary = 3;
constexpr std::string_view kCommittedAdvice =
    "the log entry was committed before the upgrade of Lockstep was finalized, so this member runs it at every start; go back to the "
    "previous release, or deploy a fix";

std::string_view predicate_of(HandlerReport::Event event) {
  switch (event) {
    case HandlerReport::Event::crashed: return "has crashed";
    case HandlerReport::Event::timed_out: return "has run for longer than --handler-timeout";
    case HandlerReport::Event::aborted: return "was running when another process aborted this one";
    case HandlerReport::Event::has_signal: return "has received a fatal signal, which a library's signal handler gets first";
    case HandlerReport::Event::is_slow: break;
  }
  return "has been running for five seconds, and blocks everything else";
}

std::string stack_text(const std::vector<StackTrace::Frame>& frames) {
  std::string text;
  for (const StackTrace::Frame& frame : frames) text += frame.function + " at " + frame.place + "\n";
  return text;
}

}  // namespace

void HandlerReport::fill(Event event, std::string_view cause, const service::RunningHandler& handler, const void* signal_frame) {
  event_ = event;
  cause_.set(cause);
  kind_.set(handler.kind);
  name_.set(handler.name);
  caller_.set(handler.caller);
  key_.set(handler.key);
  key_text_ = handler.key_text;
  entry_ = handler.entry;
  is_committed_ = entry_ != base::LogIndex() && !handler.record;
  stack_.capture(signal_frame);
}

void HandlerReport::log() const {
  const std::string advice(is_committed_ && event_ == Event::crashed ? kCommittedAdvice : "");
  // The index of an entry that never reaches the log will be that of another. A field named `caller` would replace the program's name.
  const std::vector<std::pair<std::string_view, std::string>> texts = {
      {"handler", name_.get()},     {"kind", kind_.get()},   {"key", key()},     {"log-index", is_committed_ ? to_text(entry_) : ""},
      {"called-by", caller_.get()}, {"error", cause_.get()}, {"advice", advice}, {"stacktrace", stack_text(stack_.frames())}};
  std::vector<io::LogField> fields;
  for (const auto& [name, text] : texts) {
    if (!text.empty()) fields.push_back({name, std::string_view(text)});
  }
  const io::Level level = event_ == Event::is_slow || event_ == Event::has_signal ? io::Level::error : io::Level::fatal;
  io::real::log_from_any_thread(level, "a handler " + std::string(predicate_of(event_)), fields);
}

// The simulator groups failures by their text outside parentheses.
std::string HandlerReport::text() const {
  const std::vector<StackTrace::Frame> frames = stack_.frames();
  std::string details = kind_.get();
  if (key_text_ != nullptr) details += " " + key();
  if (entry_ != base::LogIndex()) details += ", entry " + to_text(entry_);
  if (!caller_.get().empty()) details += ", called by " + base::escaped(caller_.get());
  if (event_ == Event::crashed) details += "; " + cause_.get();
  for (std::size_t i = 0; i < std::min(frames.size(), kFunctionsInSummary); ++i) details += (i == 0 ? " in " : " < ") + frames[i].function;
  const std::string_view predicate = event_ == Event::aborted ? "has not returned" : predicate_of(event_);
  return "stack trace of the handler:\n" + stack_text(frames) + "the handler " + name_.get() + " " + std::string(predicate) + " (" +
         details + ")\n";
}

}  // namespace hosting
