#include "core/node/metrics/metrics_endpoint.h"

#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/node/metrics/families.h"
#include "core/node/request/running_application.h"
#include "io/work_list.h"

namespace node::inline lockstep_internal {

MetricsText all_families(const Context& context, const rpc::Server& server, const ProcessStats* process) {
  MetricsText text;
  add_member_families(text, context);
  add_disk_families(text, context);
  add_peer_families(text, context);
  add_call_families(text, context, server);
  if (process != nullptr) add_process_families(text, *process);
  context.application->add_metrics(text);
  add_own_families(text, context, server);
  return text;
}

MetricsEndpoint::MetricsEndpoint(Context& context, const rpc::Server& server) : context_(context), server_(server) {
  context_.world.observer.measures().set_slow_apply(context_.config.warning_apply_duration);
}

MetricsEndpoint::~MetricsEndpoint() {
  if (look_ != nullptr) look_->forget();
}

void MetricsEndpoint::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  Reader& reader = readers_.take(readers_);
  reader.wait(call);
  asking_.push_back(reader);
  if (look_ == nullptr && answering_.is_empty()) sample_process();
}

void MetricsEndpoint::sample_process() {
  if (context_.config.process == nullptr) return make(nullptr);
  auto look = std::make_unique<ProcessSample>(context_.config.process, io::call_to<&MetricsEndpoint::on_sampled>(this));
  look_ = look.get();
  context_.machine.off_loop().run(std::move(look));
}

void MetricsEndpoint::on_sampled(const ProcessStats& stats) {
  look_ = nullptr;
  make(&stats);
}

void MetricsEndpoint::make(const ProcessStats* stats) {
  if (asking_.is_empty()) return;  // all requests were cancelled
  answering_.take_all(asking_);
  MetricsText text = all_families(context_, server_, stats);
  context_.application->add_stored_metrics(text);
  text.counter("promhttp_metric_handler_requests_total", "Scrapes of /metrics that were served.", answered_, {{"code", "200"}});
  text.gauge("promhttp_metric_handler_requests_in_flight", "Scrapes being served. Always 1, for this scrape.", 1);
  context_.loop.budget().pay(io::Work::row_copied, text.sample_count());
  page_ = text.take();
  answer_some();
}

void MetricsEndpoint::answer_some() {
  io::Budget& budget = context_.loop.budget();
  do {
    if (answering_.is_empty()) break;
    ++answered_;
    budget.pay(io::Work::kilobyte, page_.size() / 1024);
    answering_.pop_front().respond(page_);
  } while (!budget.is_spent());
  if (!answering_.is_empty()) return context_.loop.on_next_turn(hook_);
  base::release(page_);
  if (!asking_.is_empty() && look_ == nullptr) sample_process();
}

void MetricsEndpoint::Reader::wait(rpc::HttpCall& call) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  call.on_cancel(*this);
}

void MetricsEndpoint::Reader::respond(const std::string& page) {
  rpc::HttpResponse response;
  response.content_type = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";
  response.body = page;
  rpc::HttpCall& call = *call_;
  leave();
  call.respond(std::move(response));
}

void MetricsEndpoint::Reader::leave() {
  ListNode::unlink();
  call_ = nullptr;
  pool_.give_back(*this);
}

}  // namespace node
