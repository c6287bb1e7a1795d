// core/rpc/compression.h: compresses and decompresses a server's gRPC messages, with a limit on the work per turn.
//
// A kilobyte of gzip can expand to a megabyte, and one read may contain hundreds of such messages. Work beyond a turn's share therefore
// continues on later turns, in FIFO order. A small response never waits: if the share is spent it is sent uncompressed, which gRPC allows
// regardless of `grpc-encoding`.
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
#include "core/rpc/server.h"
#include "io/loop.h"
#include "io/replay_hook.h"

namespace rpc::inline lockstep_internal {

class Compression;

// Called when a job is done, on a later turn than it began. The callback may destroy the job.
class CompressionListener {
 public:
  // `message` is valid until the callback returns or decompresses another message.
  virtual void on_unpacked(Gunzip::Outcome outcome, std::string_view message) = 0;
  virtual void on_packed(std::vector<std::string> parts) = 0;

 protected:
  ~CompressionListener() = default;
};

// The work on a message that takes more than one turn. Destroying the job cancels it.
class CompressionJob final : public base::ListNode<CompressionJob> {
 public:
  CompressionJob(Compression& compression, CompressionListener& listener, std::vector<std::string> parts, std::size_t size_max);
  ~CompressionJob();
  std::size_t size() const { return size_; }  // returns the size of the input

 private:
  friend class Compression;
  Compression& compression_;
  CompressionListener& listener_;
  std::vector<std::string> parts_;  // each is freed once it has been read
  std::size_t next_part_ = 0;
  std::size_t taken_ = 0;  // bytes read of that part
  std::size_t size_ = 0;
  const std::size_t size_max_;       // for decompression
  std::vector<std::string> packed_;  // for compression
};

class Compression final {
 public:
  explicit Compression(io::Loop& loop, io::ReplayHook& replay_hook = io::no_replay_hook(), CompressionLimits limits = {})
      : loop_(loop), replay_hook_(replay_hook), limits_(limits) {}
  Compression(const Compression&) = delete;
  Compression& operator=(const Compression&) = delete;

  // Returns `more` if `job` continues on later turns. If it returns `whole`, message() has the result.
  Gunzip::Outcome unpack(std::string_view packed, std::size_t size_max, CompressionListener& listener,
                         std::unique_ptr<CompressionJob>& job);
  std::string_view message() const { return gunzip_.message(); }

  // Compresses the parts as one message, which is valid until the next call. Returns nullopt if the message should be sent uncompressed.
  std::optional<std::string_view> pack(std::initializer_list<std::string_view> parts);
  // Whether a message is too large to compress in one turn.
  bool is_large(std::size_t size) const { return size + kMessageWork > limits_.bytes_per_turn; }
  std::unique_ptr<CompressionJob> pack_large(std::vector<std::string> parts, CompressionListener& listener);

 private:
  friend class CompressionJob;

  void on_end_of_turn();
  void schedule_next_turn();
  void unpack_some();
  void pack_some();
  void record_length(std::string& packed);
  void forget(const CompressionJob& job);

  static constexpr std::size_t kMessageWork = 1U << 10U;  // the fixed cost of a message, in bytes

  io::Loop& loop_;
  io::ReplayHook& replay_hook_;
  const CompressionLimits limits_;
  Gunzip gunzip_;
  Gzip gzip_;
  Gzip large_gzip_;
  base::IntrusiveList<CompressionJob> decompressing_;
  base::IntrusiveList<CompressionJob> compression_;
  const CompressionJob* begun_decompressing_ = nullptr;   // the first job of its list, if gunzip_ has started on it
  const CompressionJob* begun_compressing_ = nullptr;     // the same for compression
  std::size_t unpack_work_ = 2 * limits_.bytes_per_turn;  // left in this turn
  std::size_t pack_work_ = limits_.bytes_per_turn;
  bool is_next_turn_asked_ = false;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace rpc
