#include "core/archive/base_download.h"

#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/log/log_api.h"
#include "core/node/parse.h"

namespace archive::inline lockstep_internal {

BaseDownload::BaseDownload(io::Clock& clock, rpc::Channel& channel, const rpc::CallOptions& options, std::string software,
                           std::size_t piece_bytes, WriterQueue& writer, BaseDownloadListener& listener)
    : clock_(clock), channel_(channel), software_(std::move(software)), piece_bytes_(piece_bytes), writer_(writer), listener_(listener) {
  channel_.open_stream(node::kLogBasePath, options, *this);
  channel_.send(*this, {});
  channel_.half_close(*this);
}

BaseDownload::~BaseDownload() {
  *is_alive_ = false;
  if (has_begun_ && writer_.is_open()) writer_.submit([](Writer& writer) { return writer.drop_base(); });
}

void BaseDownload::submit(WriterQueue::Work work, std::function<void()> then) {
  writer_.submit(std::move(work), [is_alive = is_alive_, callback = std::move(then)] {
    if (*is_alive) callback();
  });
}

void BaseDownload::on_message(std::string_view message) {
  const rpc::Status malformed{rpc::StatusCode::internal, "the member has sent something that is no snapshot"};
  etcdserverpb::SnapshotResponse response;
  if (!node::parse(response, message)) return listener_.on_base_ended(malformed);
  piece_ += response.blob();
  if (!has_begun_) {
    sqlite::SnapshotParser parser;
    parser.feed(piece_);
    if (!parser.next() || !parser.header()) return listener_.on_base_ended(malformed);
    has_begun_ = true;
    const base::LogIndex index = parser.header()->applied.index;
    writer_.submit(
        [index, software = software_, now = clock_.wall_now()](Writer& writer) { return writer.begin_base(index, software, now); });
    listener_.on_base_begun(index);
  }
  if (piece_.size() >= piece_bytes_) write_piece();
}

void BaseDownload::write_piece() {
  if (++queued_count_ == 2 && handle.is_open()) channel_.pause_receiving(*this, true);
  submit([piece = std::exchange(piece_, {})](Writer& writer) mutable { return writer.add_to_base(std::move(piece)); },
         [this] {
           if (--queued_count_ == 1 && handle.is_open()) channel_.pause_receiving(*this, false);
         });
}

void BaseDownload::on_status(const rpc::Status& status) {
  if (status.code != rpc::StatusCode::ok) return listener_.on_base_ended(status);
  if (!has_begun_) return listener_.on_base_ended({rpc::StatusCode::internal, "the member has sent an empty snapshot"});
  if (!piece_.empty()) write_piece();
  submit([](Writer& writer) { return writer.finish_base(); }, [this] { listener_.on_base_ended({}); });
}

}  // namespace archive
