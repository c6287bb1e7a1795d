#include "sim/service/scenario/describer.h"

#include <algorithm>
#include <iterator>

#include <google/protobuf/descriptor.h>

#include "lockstep/text.h"
#include "sim/node/scenario/node_run.h"
#include "sim/service/oracles/inspection.h"

namespace sim::service::inline lockstep_internal {

std::string ServiceDescriber::message_words(std::string_view path, bool is_answer, std::string_view message) const {
  std::string name(path.substr(std::min<std::size_t>(path.size(), 1)));
  std::replace(name.begin(), name.end(), '/', '.');
  const google::protobuf::MethodDescriptor* const method = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name);
  if (method == nullptr) return {};
  // The messages of other streams, such as backups, are large.
  if (method->server_streaming() && method->service()->full_name() != oracle_.definition().name) return {};
  const google::protobuf::Descriptor* const type = is_answer ? method->output_type() : method->input_type();
  const auto parsed = parse_as(*google::protobuf::MessageFactory::generated_factory()->GetPrototype(type), message);
  if (parsed == nullptr) return {};
  const std::string subject = method->service()->full_name() == "lockstep.Sessions" ? " session " : " ";
  return (is_answer ? "" : std::string(method->name()) + subject) + lockstep::detail::message_text(*parsed);
}

std::string ServiceDescriber::state_words(base::LogIndex applied) const {
  const Replay::Effect* const effect = oracle_.effect_of(applied);
  if (effect == nullptr) return {};
  Changes own;
  std::copy_if(effect->changes.begin(), effect->changes.end(), std::back_inserter(own),
               [](const Change& change) { return !change.table.starts_with('$'); });
  return own.empty() ? std::string() : changes_text(oracle_.definition(), own);
}

std::string ServiceDescriber::entry_words(base::LogIndex index) const {
  const Replay::Effect* const effect = oracle_.effect_of(index);
  if (effect == nullptr) return {};
  switch (effect->fate) {
    case Replay::Fate::other_entry: break;
    case Replay::Fate::executed: return call_text(effect->call) + " returns " + answer_text(effect->call, effect->answer);
    case Replay::Fate::repeated: return call_text(effect->call) + " is a retry, and gets its first response";
    case Replay::Fate::superseded: return call_text(effect->call) + " is older than its session's last write";
    case Replay::Fate::waited: return call_text(effect->call) + " waits";
    case Replay::Fate::without_session: return call_text(effect->call) + " finds its session expired";
    case Replay::Fate::refused_for_key: return call_text(effect->call) + " is rejected, and its idempotency key does not store that";
    case Replay::Fate::too_old: return call_text(effect->call) + " is void, because its idempotency key may have expired on its way";
    case Replay::Fate::retired: return call_text(effect->call) + " is rejected, because its method is retired";
    case Replay::Fate::refused_by_alarm: return call_text(effect->call) + " is rejected because of an alarm";
  }
  std::string text(effect->what);
  for (const Replay::Timer& timer : effect->fired) {
    const lockstep::detail::TableDefinition* const table = find_table(oracle_.definition(), timer.table);
    if (timer.table == "$key_timer") text += ", expired idempotency keys are erased";
    else if (table == nullptr) text += ", a session's timer fires";
    else text += ", " + row_name(oracle_.definition(), timer.table, timer.key) + (table->has_tasks ? " takes a step" : " fires");
  }
  return text;
}

std::string_view ServiceDescriber::promise(std::string_view oracle) const {
  if (const std::string_view of_node = node_promise(oracle); !of_node.empty()) return of_node;
  return oracle == Inspection::kName ? "a member's files hold exactly the rows that the log implies" : ServiceOracle::promise(oracle);
}

}  // namespace sim::service
