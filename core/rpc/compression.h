// core/rpc/compression.h: compressed messages of the calls of one server, and a bound for what a turn spends on them.
//
// A kilobyte of gzip can stand for a megabyte, and a read may bring hundreds of them. So what is beyond a turn's share goes on over the next
// ones, first come, first served. A small answer does not wait: when the share is spent it goes as it is, which gRPC allows whatever
// `grpc-encoding` says.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/intrusive_list.h"
#include "core/rpc/gzip.h"
#include "io/loop.h"
#include "io/replay_hook.h"

namespace rpc {

class Compression;

// On a later turn than the job began. The job is done, and may be destroyed.
class CompressionListener {
 public:
  // `message` lives until this returns, or unpacks another one.
  virtual void on_unpacked(Gunzip::Outcome outcome, std::string_view message) = 0;
  virtual void on_packed(std::vector<std::string> parts) = 0;

 protected:
  ~CompressionListener() = default;
};

// One message that takes more than a turn. To destroy it is to give it up.
class CompressionJob final : public base::ListNode<CompressionJob> {
 public:
  CompressionJob(Compression& compression, CompressionListener& listener, std::vector<std::string> parts, std::size_t size_max);
  ~CompressionJob();
  std::size_t size() const { return size_; }  // of what is to be packed or unpacked

 private:
  friend class Compression;
  Compression& compression_;
  CompressionListener& listener_;
  std::vector<std::string> parts_;  // each is freed once it has been read
  std::size_t next_part_ = 0;
  std::size_t taken_ = 0;  // of that part, from its front
  std::size_t size_ = 0;
  const std::size_t size_max_;       // unpacking
  std::vector<std::string> packed_;  // packing
};

class Compression final : private io::EndOfTurn {
 public:
  explicit Compression(io::Loop& loop, io::ReplayHook& replay_hook = io::no_replay_hook()) : loop_(loop), replay_hook_(replay_hook) {}
  ~Compression() { loop_.forget(*this); }
  Compression(const Compression&) = delete;
  Compression& operator=(const Compression&) = delete;

  // `more`: `job` goes on with it. Otherwise that is what became of it, and message() has it when it is whole.
  Gunzip::Outcome unpack(std::string_view packed, std::size_t size_max, CompressionListener& listener,
                         std::unique_ptr<CompressionJob>& job);
  std::string_view message() const { return gunzip_.message(); }

  // One message of these parts, valid until the next one; nothing: it is to go as it is.
  std::optional<std::string_view> pack(std::initializer_list<std::string_view> parts);
  // More than any turn packs at once.
  static bool is_large(std::size_t size) { return size + kMessageWork > kPackWork; }
  std::unique_ptr<CompressionJob> pack_large(std::vector<std::string> parts, CompressionListener& listener);

 private:
  friend class CompressionJob;

  void on_end_of_turn() override;
  void ask_next_turn();
  void unpack_some();
  void pack_some();
  void record_length(std::string& packed);
  void forget(const CompressionJob& job);

  // In bytes. On a core of 2 GHz all together take 5 ms at worst, and 8 when calls come before the work is renewed.
  static constexpr std::size_t kUnpackWork = 96U << 10U;
  static constexpr std::size_t kPackWork = 48U << 10U;
  static constexpr std::size_t kPackLargeWork = 48U << 10U;
  static constexpr std::size_t kMessageWork = 1U << 10U;  // for each, however small
  static constexpr std::size_t kPartBytes = 1U << 20U;    // a large answer is kept, and sent, in parts of about this size

  io::Loop& loop_;
  io::ReplayHook& replay_hook_;
  Gunzip gunzip_;
  Gzip gzip_;
  Gzip large_gzip_;
  base::IntrusiveList<CompressionJob> decompressing_;
  base::IntrusiveList<CompressionJob> compression_;
  const CompressionJob* begun_decompressing_ = nullptr;  // the first of its list, when gunzip_ is in the middle of it
  const CompressionJob* begun_compressing_ = nullptr;    // likewise
  std::size_t unpack_work_ = kUnpackWork;                // left in this turn
  std::size_t pack_work_ = kPackWork;
  bool is_next_turn_asked_ = false;
};

}  // namespace rpc
