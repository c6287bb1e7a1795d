#include "core/service/schema.h"

#include <algorithm>
#include <set>
#include <utility>

namespace service {

namespace {

using lockstep::detail::Definition;

const google::protobuf::ServiceDescriptor* find_descriptor(const Definition& definition) {
  return google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(definition.name);
}

// As Prometheus requires of a metric.
bool is_identifier(std::string_view name) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
  const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  return !name.empty() && name.size() <= 100 && is_letter(name.front()) && std::all_of(name.begin(), name.end(), is_allowed);
}

// These return what is wrong, or an empty string.
std::string check_method(const Definition& definition, const google::protobuf::ServiceDescriptor& descriptor, const Method& method) {
  const google::protobuf::MethodDescriptor* const declared = descriptor.FindMethodByName(method.name);
  if (declared == nullptr) {
    std::string names;
    for (int i = 0; i < descriptor.method_count(); ++i) names += (i == 0 ? "" : ", ") + std::string(descriptor.method(i)->name());
    return "is not in " + std::string(descriptor.file()->name()) + ", which declares " + names;
  }
  if (declared->client_streaming() || declared->server_streaming()) return "is a stream; only unary methods are supported";
  if (declared->input_type() != method.request->GetDescriptor()) {
    return "takes " + std::string(declared->input_type()->full_name()) + ", but its handler takes " +
           std::string(method.request->GetTypeName());
  }
  if (declared->output_type() != method.response->GetDescriptor()) {
    return "returns " + std::string(declared->output_type()->full_name()) + ", but its handler returns " +
           std::string(method.response->GetTypeName());
  }
  if (method.since > definition.version) {
    return "is new in version " + std::to_string(method.since) + "; pass at least that version to the constructor of lockstep::Service";
  }
  return {};
}

std::string check_name(std::string_view kind, const std::string& name, std::set<std::string>& seen) {
  if (!is_identifier(name)) return "the " + std::string(kind) + " \"" + name + "\" needs a name of up to 100 letters, digits and `_`";
  return seen.insert(name).second ? "" : "two " + std::string(kind) + "s are named \"" + name + "\"";
}

std::string check_definition(const Definition& definition) {
  const google::protobuf::ServiceDescriptor* const descriptor = find_descriptor(definition);
  if (descriptor == nullptr) return "no .proto file in this program declares it; write its name with its package, as in \"jobs.Queue\"";
  for (const std::string_view own :
       {"etcdserverpb.Cluster", "etcdserverpb.Maintenance", "grpc.health.v1.Health", "lockstep.Sessions", "v3", "v3beta"}) {
    if (definition.name == own) return "every member already serves this name; choose another";
  }
  if (definition.version == 0) return "versions begin at 1";
  if (definition.session_timeout < std::chrono::milliseconds(1) || definition.session_timeout > std::chrono::years(1)) {
    return "the session timeout must be between a millisecond and a year";
  }
  if (definition.methods.empty()) return "it has no methods; call method() in its constructor";
  std::set<std::string> methods;
  for (const Method& method : definition.methods) {
    if (const std::string wrong = check_method(definition, *descriptor, method); !wrong.empty())
      return "the method " + method.name + " " + wrong;
    if (!methods.insert(method.name).second) return "the method " + method.name + " has two handlers";
  }
  std::set<std::string> tables;
  for (const lockstep::detail::TableDefinition& table : definition.tables) {
    if (std::string wrong = check_name("table", table.name, tables); !wrong.empty()) return wrong;
  }
  std::set<std::string> gauges;
  for (const lockstep::detail::Gauge& gauge : definition.gauges) {
    if (std::string wrong = check_name("gauge", gauge.name, gauges); !wrong.empty()) return wrong;
    for (const std::string_view prefix : {"etcd_", "go_", "grpc_", "lockstep_", "os_", "process_", "promhttp_"}) {
      if (gauge.name.starts_with(prefix)) return "the gauge \"" + gauge.name + "\" has a prefix of the built-in metrics; choose another";
    }
    if (gauge.help.find_first_of("\n\\") != std::string::npos)
      return "the help of the gauge \"" + gauge.name + "\" must be one line without `\\`";
  }
  return {};
}

}  // namespace

base::Status validate(lockstep::Service& service) {
  const Definition& definition = lockstep::detail::definition_of(service);
  const std::string wrong = check_definition(definition);
  return wrong.empty() ? base::Status() : base::fail(base::Code::invalid, "service \"" + definition.name + "\": " + wrong);
}

Schema::Schema(std::unique_ptr<lockstep::Service> service)
    : service_(std::move(service)), definition_(lockstep::detail::definition_of(*service_)) {}

const google::protobuf::ServiceDescriptor& Schema::descriptor() const { return *find_descriptor(definition_); }

std::optional<std::size_t> Schema::find_method(std::string_view name) const {
  for (std::size_t i = 0; i < definition_.methods.size(); ++i) {
    if (definition_.methods[i].name == name) return i;
  }
  return std::nullopt;
}

std::vector<std::string> Schema::table_names() const {
  std::vector<std::string> names;
  names.reserve(definition_.tables.size() + 3);
  for (const lockstep::detail::TableDefinition& table : definition_.tables) names.push_back(table.name);
  names.insert(names.end(), {"$deadlines", "$sessions", "$session_timeouts"});
  return names;
}

base::Status Schema::check_data(std::string_view where, std::string_view name, std::uint64_t version) const {
  if (name != definition_.name) {
    return base::fail(base::Code::invalid,
                      std::string(where) + " belongs to " + std::string(name) + ", but this program serves " + definition_.name);
  }
  if (version <= definition_.version) return {};
  return base::fail(base::Code::invalid, std::string(where) + " has version " + std::to_string(version) + " of " + definition_.name +
                                             ", but this build has only version " + std::to_string(definition_.version) +
                                             "; run a later build");
}

}  // namespace service
