// core/etcd/cluster/url_addresses.h: whether URLs lead to the same place, whatever they call it (behaviour reference §7.2).
//
// People write a host name in one flag and its address in another, and `member add` has a third spelling. Two lists of URLs are the same
// if they have the same texts, or else if their hosts have an address in common. `localhost` is always another host than those that have
// to be looked up: every machine has one.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/etcd/cluster/host_names.h"
#include "io/clock.h"
#include "io/world.h"

namespace etcd {

using PeerUrls = std::vector<std::string>;

// What is known of hosts so far.
class UrlAddresses {
 public:
  void learn(const std::string& host, std::vector<std::string> addresses) { addresses_[host] = std::move(addresses); }
  // In any order.
  bool are_same(const PeerUrls& left, const PeerUrls& right) const;

 private:
  bool is_same(const std::string& left, const std::string& right) const;
  bool have_common_address(const std::string& left, const std::string& right) const;

  std::map<std::string, std::vector<std::string>> addresses_;  // by host
};

class AddressSearchListener {
 public:
  // Another host is known. `is_over`: there will not be any more. On a turn of its own; may destroy the search.
  virtual void on_addresses_learnt(bool is_over) = 0;

 protected:
  ~AddressSearchListener() = default;
};

// Looks up the hosts of URLs. One that leads nowhere is asked for again each second, for half a minute in all: names of members that are
// being set up often come after the members themselves.
//   idle -> searching -> over
class AddressSearch final : private io::Timer {
 public:
  // All references outlive it.
  AddressSearch(const io::World& world, HostNames& names, UrlAddresses& addresses, AddressSearchListener& listener);
  AddressSearch(const AddressSearch&) = delete;
  AddressSearch& operator=(const AddressSearch&) = delete;
  ~AddressSearch();

  // Once.
  void start(const PeerUrls& urls);

 private:
  struct Question final : ResolvedHost {
    Question(AddressSearch& of, std::string name) : search(of), host(std::move(name)) {}
    void on_addresses(std::vector<std::string> addresses) override { search.on_answer(*this, std::move(addresses)); }

    AddressSearch& search;
    const std::string host;
    bool is_asked = false;
  };

  void on_timer() override;
  void on_answer(Question& question, std::vector<std::string> addresses);
  void ask_all();
  void drop_all();

  const io::World& world_;
  HostNames& names_;
  UrlAddresses& addresses_;
  AddressSearchListener& listener_;
  std::vector<std::unique_ptr<Question>> questions_;  // without an answer
  base::Instant deadline_;
};

}  // namespace etcd
