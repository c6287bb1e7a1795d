#include "io/certificate.h"

#include <doctest/doctest.h>

#include <map>

namespace io {
namespace {

std::string refusal(const base::Status& status) { return status ? "" : status.error().detail; }

struct KnownNames final : NameService {
  base::Result<std::vector<std::string>> names_of(const std::string& ip_address) override { return find(names, ip_address); }
  base::Result<std::vector<std::string>> addresses_of(const std::string& name) override { return find(addresses, name); }
  static base::Result<std::vector<std::string>> find(const std::map<std::string, std::vector<std::string>>& in, const std::string& key) {
    const auto found = in.find(key);
    if (found == in.end()) return base::fail(base::Code::io, "look up " + key + ": not known");
    return found->second;
  }
  std::map<std::string, std::vector<std::string>> names;
  std::map<std::string, std::vector<std::string>> addresses;
};

}  // namespace

TEST_CASE("a certificate is valid for the hosts among its alternative names") {
  const Certificate names{"cn.example", {"a.example", "*.b.example", "*"}, {"10.0.0.1"}, "1"};
  for (const char* host : {"a.example", "A.Example", "a.example.", "x.b.example", "10.0.0.1"})
    CHECK_EQ(refusal(check_host(names, host)), "");
  for (const char* host : {"cn.example", "b.example", ".b.example", "x.y.b.example", "z", ""}) {
    CHECK_EQ(refusal(check_host(names, host)), "x509: certificate is valid for a.example, *.b.example, *, not " + std::string(host));
  }
  CHECK_EQ(refusal(check_host(names, "10.0.0.2")), "x509: certificate is valid for 10.0.0.1, not 10.0.0.2");
  const Certificate bare{"cn.example", {}, {}, "1"};
  CHECK_EQ(refusal(check_host(bare, "::1")), "x509: cannot validate certificate for ::1 because it doesn't contain any IP SANs");
  CHECK_EQ(refusal(check_host(bare, "cn.example")), "x509: certificate is not valid for any names, but wanted to match cn.example");
}

TEST_CASE("an allow list admits a certificate that has one of its names") {
  const Certificate one{"one", {"one.example"}, {}, "1"};
  CHECK(admit(one, {}).has_value());
  CHECK(admit(one, {{"two", "one"}, {}}).has_value());
  CHECK(admit(one, {{}, {"x", "one.example"}}).has_value());
  for (const Admission& other : {Admission{{"two", "One"}, {}}, Admission{{}, {"one"}}}) {
    CHECK_EQ(refusal(admit(one, other)), "client certificate authentication failed");
  }
}

TEST_CASE("a peer must connect from an address that its certificate names") {
  KnownNames known;
  CHECK(check_caller({"cn", {}, {}, "1"}, "10.0.0.5", known).has_value());
  CHECK(check_caller({"cn", {}, {"10.0.0.5"}, "1"}, "10.0.0.5", known).has_value());
  CHECK_EQ(refusal(check_caller({"cn", {}, {"127.0.0.1"}, "1"}, "10.0.0.5", known)),
           "x509: certificate is valid for 127.0.0.1, not 10.0.0.5");

  const Certificate named{"cn", {"a.x", "*.y"}, {"127.0.0.1"}, "1"};
  CHECK_EQ(refusal(check_caller(named, "10.0.0.5", known)),
           R"(tls: "10.0.0.5" does not match any of DNSNames ["a.x" "*.y"] (look up a.x: not known))");
  known.addresses["a.x"] = {"10.0.0.4", "10.0.0.5"};
  CHECK(check_caller(named, "10.0.0.5", known).has_value());
  known.addresses["a.x"] = {"10.0.0.4"};
  known.names["10.0.0.5"] = {"b.y."};
  CHECK(check_caller(named, "10.0.0.5", known).has_value());
  known.names["10.0.0.5"] = {"b.z."};
  CHECK_EQ(refusal(check_caller(named, "10.0.0.5", known)), R"(tls: "10.0.0.5" does not match any of DNSNames ["a.x" "*.y"])");
}

}  // namespace io
