// core/etcd/import/test_files.h: writes etcd's WAL and snapshot files, for tests and the simulator (docs/etcd/files.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/api/etcd_files.pb.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "core/base/ids.h"
#include "core/base/proto_wire.h"
#include "core/base/text.h"
#include "core/etcd/import/etcd_members.h"
#include "core/etcd/import/wal_reader.h"

namespace etcd::testing {

inline base::EntryId entry_id(std::uint64_t term, std::uint64_t index) { return {base::Term(term), base::LogIndex(index)}; }

// Returns a name such as `0000000000000002-000000000000001f`.
inline std::string numbered_name(std::uint64_t first, std::uint64_t second) { return base::format("{:016x}-{:016x}", first, second); }

// The data of an entry whose InternalRaftRequest has this field.
inline std::string etcd_request(std::uint32_t field, const google::protobuf::MessageLite& message, const std::string& user = "",
                                std::uint64_t auth_revision = 0) {
  lockstep::etcd_files::Request request;
  request.mutable_header()->set_user(user);
  request.mutable_header()->set_auth_revision(auth_revision);
  std::string data = request.SerializeAsString();
  base::wire::append_message(data, field, message.SerializeAsString());
  return data;
}

inline std::string member_json(const std::string& url, bool is_learner = false) {
  return R"({"peerURLs":[")" + url + (is_learner ? R"("],"isLearner":true})" : R"("]})");
}

// `type` is that of ConfChange.
inline std::string member_change(std::uint32_t type, std::uint64_t member, const std::string& context = "") {
  lockstep::etcd_files::ConfChange change;
  change.set_type(type);
  change.set_member_id(member);
  change.set_context(context);
  return change.SerializeAsString();
}

inline std::string snapshot_file(base::EntryId last, const EtcdMembers& members) {
  std::string current;
  for (const auto& [id, member] : members.current) {
    current += (current.empty() ? "\"" : ",\"") + base::to_text(id) + R"(":{"Children":{"raftAttributes":{"Value":")" +
               base::escaped(member_json(member.peer_urls.front(), member.is_learner)) + "\"}}}";
  }
  std::string removed;
  for (const base::MemberId id : members.removed) removed += (removed.empty() ? "\"" : ",\"") + base::to_text(id) + "\":{}";
  lockstep::etcd_files::Snapshot snapshot;
  snapshot.set_v2_store(R"({"Root":{"Children":{"0":{"Children":{"members":{"Children":{)" + current +
                        R"(}},"removed_members":{"Children":{)" + removed + "}}}}}}}");
  snapshot.mutable_position()->set_term(last.term.value());
  snapshot.mutable_position()->set_index(last.index.value());
  lockstep::etcd_files::SnapshotFile file;
  file.set_data(snapshot.SerializeAsString());
  base::Crc32c crc;
  crc.add(file.data());
  file.set_crc(crc.value());
  return file.SerializeAsString();
}

class TestWal {
 public:
  struct File {
    std::string name;
    std::string bytes;  // without the zeros that etcd preallocates
  };

  explicit TestWal(const wal::Identity& identity) : identity_(identity) { cut().snapshot({}); }

  // Begins the next file.
  TestWal& cut() {
    files.push_back({numbered_name(files.size(), files.empty() ? 0 : last_ + 1) + ".wal", ""});
    lockstep::etcd_files::Metadata metadata;
    metadata.set_member_id(identity_.member.value());
    metadata.set_cluster_id(identity_.cluster.value());
    record(4, "").record(1, metadata.SerializeAsString());
    return state_.empty() ? *this : record(3, state_);
  }
  TestWal& entry(const EtcdEntry& one) {
    lockstep::etcd_files::Entry message;
    message.set_type(one.is_member_change ? 1 : 0);
    message.set_term(one.id.term.value());
    message.set_index(last_ = one.id.index.value());
    if (!one.data.empty()) message.set_data(one.data);
    return record(2, message.SerializeAsString());
  }
  TestWal& state(std::uint64_t term, std::uint64_t commit) {
    lockstep::etcd_files::HardState message;
    message.set_term(term);
    message.set_commit(commit);
    state_ = message.SerializeAsString();
    return record(3, state_);
  }
  TestWal& snapshot(base::EntryId last) {
    lockstep::etcd_files::SnapshotRecord message;
    message.set_term(last.term.value());
    message.set_index(last.index.value());
    last_ = std::max(last_, last.index.value());
    return record(5, message.SerializeAsString());
  }
  TestWal& record(std::int64_t type, const std::string& data) {
    crc_.add(data);
    lockstep::etcd_files::Record message;
    message.set_type(type);
    message.set_crc(crc_.value());
    if (!data.empty()) message.set_data(data);
    const std::string bytes = message.SerializeAsString();
    const std::uint64_t padding = (8 - bytes.size() % 8) % 8;
    base::ByteWriter(files.back().bytes).u64(bytes.size() | (padding == 0 ? 0 : (0x80U | padding) << 56U));
    files.back().bytes.append(bytes).append(padding, '\0');
    return *this;
  }

  std::vector<File> files;

 private:
  const wal::Identity identity_;
  base::Crc32c crc_;
  std::string state_;
  std::uint64_t last_ = 0;
};

}  // namespace etcd::testing
