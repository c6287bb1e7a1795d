#include "core/node/tracing/slowest_requests.h"

#include <algorithm>
#include <utility>

#include "core/base/log_text.h"

namespace node::inline lockstep_internal {
namespace {

// Finds the request that ended in the same second, or returns end().
std::vector<SlowRequest>::iterator find_beside(std::vector<SlowRequest>& slowest, base::Instant ended) {
  const base::Duration second = std::chrono::floor<std::chrono::seconds>(ended.since_start());
  return std::find_if(slowest.begin(), slowest.end(), [second](const SlowRequest& one) {
    const base::Duration later = one.ended.since_start() - second;
    return later >= base::Duration() && later < std::chrono::seconds(1);
  });
}

void cut(std::string& text) { text = base::shortened(text, SlowestRequests::kTextBytesMax); }

}  // namespace

void SlowestRequests::forget(base::Instant now) {
  while (!parts_.empty() && now - parts_.front().began >= kPart * static_cast<std::int64_t>(kParts)) parts_.pop_front();
}

void SlowestRequests::begin_part(base::Instant now) {
  forget(now);
  parts_.push_back({now, {}});
  part_ends_ = now + kPart;
  bound_ = kLeast;
}

bool SlowestRequests::wants(base::Instant ended, base::Duration took) {
  if (took <= bound(ended)) return false;
  std::vector<SlowRequest>& slowest = parts_.back().requests;
  const auto beside = find_beside(slowest, ended);
  if (beside == slowest.end() || took > beside->took) return true;
  ++beside->others;
  return false;
}

void SlowestRequests::add(SlowRequest request) {
  for (std::string* const text : {&request.method, &request.content, &request.steps, &request.failure}) cut(*text);
  std::vector<SlowRequest>& slowest = parts_.back().requests;
  if (const auto beside = find_beside(slowest, request.ended); beside != slowest.end()) {
    request.others = beside->others + 1;
    slowest.erase(beside);
  }
  if (slowest.size() == kOfEach) slowest.pop_back();
  const auto place = std::find_if(slowest.begin(), slowest.end(), [&](const SlowRequest& one) { return one.took < request.took; });
  slowest.insert(place, std::move(request));
  if (slowest.size() == kOfEach) bound_ = slowest.back().took;
}

std::vector<const SlowRequest*> SlowestRequests::all(base::Instant now) {
  forget(now);
  std::vector<const SlowRequest*> found;
  for (const Part& part : parts_) {
    for (const SlowRequest& one : part.requests) found.push_back(&one);
  }
  std::stable_sort(found.begin(), found.end(), [](const SlowRequest* a, const SlowRequest* b) { return a->took > b->took; });
  return found;
}

}  // namespace node
