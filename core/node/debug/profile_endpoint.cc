#include "core/node/debug/profile_endpoint.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/number.h"
#include "core/node/state/off_loop.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kPprofFolder = "/debug/pprof/";
constexpr unsigned kProfileSecondsDefault = 30;  // Go's
constexpr unsigned kProfileSecondsMax = 300;

constexpr std::string_view kIndex =
    "<html><head><title>/debug/pprof/</title></head><body>\n"
    "<p><a href='profile?seconds=10'>profile</a>: CPU time of all threads, for <code>go tool pprof</code></p>\n"
    "<p><a href='profile?seconds=10&amp;debug=1'>the same as folded stacks</a>, for flame graphs</p>\n"
    "<p><a href='cmdline'>cmdline</a>: how the process was started</p>\n"
    "</body></html>\n";

// Returns nullopt if the parameter `seconds` is not an acceptable number.
std::optional<unsigned> profile_seconds(const rpc::HttpRequest& request) {
  const std::optional<std::string> text = request.parameter("seconds");
  if (!text) return kProfileSecondsDefault;
  const std::optional<unsigned> seconds = base::parse_number<unsigned>(*text);
  if (!seconds || *seconds == 0 || *seconds > kProfileSecondsMax) return std::nullopt;
  return seconds;
}

std::string zero_separated(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : std::string(1, '\0')) + word;
  return text;
}

rpc::HttpResponse pprof_error(int status, std::string_view text) {
  rpc::HttpResponse response = rpc::http_error(status, text);
  response.headers.push_back({"X-Go-Pprof", "1"});  // pprof shows the text then
  return response;
}

}  // namespace

// The endpoint outlives this job only while a client waits for it.
class ProfileEndpoint::Naming final : public WorkerTask, private rpc::CallCancelled {
 public:
  Naming(std::shared_ptr<ProcessTools> tools, ProcessTools::ProfileForm form, rpc::HttpCall* call)
      : tools_(std::move(tools)), form_(form), call_(call) {
    if (call_ != nullptr) call_->on_cancel(*this);
  }
  void run() override { profile_ = tools_->end_profile(form_); }
  void finished() override {
    if (call_ == nullptr) return;
    rpc::HttpResponse response;
    if (form_ == ProcessTools::ProfileForm::pprof) {
      response.content_type = "application/octet-stream";
      response.headers.push_back({"Content-Disposition", "attachment; filename=\"profile\""});
    }
    response.body = std::move(profile_);
    std::exchange(call_, nullptr)->respond(std::move(response));
  }

 private:
  void on_cancelled() override { call_ = nullptr; }

  const std::shared_ptr<ProcessTools> tools_;
  const ProcessTools::ProfileForm form_;
  rpc::HttpCall* call_;  // null: the client has gone
  std::string profile_;
};

void ProfileEndpoint::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  const std::string_view name = std::string_view(call.request().path).substr(kPprofFolder.size());
  if (name == "profile") return begin(call);
  rpc::HttpResponse response;
  if (name.empty()) {
    response.content_type = "text/html; charset=utf-8";
    response.body = kIndex;
  } else if (name == "cmdline") {
    response.body = zero_separated(context_.config.tools->command_line());
  } else {
    response = pprof_error(404, "Unknown profile");
  }
  call.respond(std::move(response));
}

void ProfileEndpoint::begin(rpc::HttpCall& call) {
  const std::optional<unsigned> seconds = profile_seconds(call.request());
  if (!seconds) return call.respond(pprof_error(400, "seconds must be a number from 1 to " + std::to_string(kProfileSecondsMax)));
  if (const base::Status begun = context_.config.tools->begin_profile(); !begun) {
    return call.respond(pprof_error(500, "Could not enable CPU profiling: " + begun.error().detail));
  }
  form_ = call.request().parameter("debug").value_or("0") == "0" ? ProcessTools::ProfileForm::pprof : ProcessTools::ProfileForm::folded;
  call_ = &call;
  call.on_cancel(*this);
  context_.world.clock.arm(timer_, context_.world.clock.now() + std::chrono::seconds(*seconds));
}

void ProfileEndpoint::on_timer() {
  context_.machine.off_loop().run(std::make_unique<Naming>(context_.config.tools, form_, std::exchange(call_, nullptr)));
}

void ProfileEndpoint::on_cancelled() {
  call_ = nullptr;
  timer_.disarm();
  on_timer();
}

}  // namespace node
