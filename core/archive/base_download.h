// core/archive/base_download.h: streams one member's store into a base, as fast as the disk takes it.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "core/archive/writer_queue.h"
#include "core/rpc/client.h"

namespace archive::inline lockstep_internal {

class BaseDownloadListener {
 public:
  // The base will have the state after this entry.
  virtual void on_base_begun(base::LogIndex index) = 0;
  // The base is durable, or the member has failed. The listener may destroy the download. WriterQueue reports the disk's errors instead.
  virtual void on_base_ended(const rpc::Status& status) = 0;

 protected:
  ~BaseDownloadListener() = default;
};

class BaseDownload final : private rpc::ClientCall {
 public:
  // All references outlive it. Destroying it cancels the download.
  BaseDownload(io::Clock& clock, rpc::Channel& channel, const rpc::CallOptions& options, std::string software, std::size_t piece_bytes,
               WriterQueue& writer, BaseDownloadListener& listener);
  BaseDownload(const BaseDownload&) = delete;
  BaseDownload& operator=(const BaseDownload&) = delete;
  ~BaseDownload();

 private:
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void write_piece();
  void submit(WriterQueue::Work work, std::function<void()> then);

  io::Clock& clock_;
  rpc::Channel& channel_;
  const std::string software_;
  const std::size_t piece_bytes_;
  WriterQueue& writer_;
  BaseDownloadListener& listener_;
  bool has_begun_ = false;
  std::string piece_;
  std::size_t queued_count_ = 0;                                         // the number of queued pieces
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);  // for callbacks of work that outlives this
};

}  // namespace archive
