#include "storage/sqlite/volumes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace sqlite::inline lockstep_internal {

namespace {

// Volumes grow with the store, so that few files are open.
constexpr std::uint64_t kVolumesPerStore = 16;
constexpr std::uint64_t kVolumeGrowthMax = 64;

bool has_some_garbage(const Volume& volume) { return volume.bytes - volume.live_bytes > volume.bytes / 16; }

// Never `no_space`, which the store would retry: a failed sync is final.
base::Status as_final(const std::string& path, const base::Status& synced) {
  return synced ? synced : base::fail(base::Code::io, path + ": a sync failed: " + synced.error().detail);
}

}  // namespace

void Volumes::add(std::uint64_t id, const BulkReference& reference) {
  Volume& volume = volumes_[reference.volume];
  volume.bytes = std::max(volume.bytes, reference.offset + reference.size);
  volume.live_bytes += reference.size;
  volume.first_id = std::min(volume.first_id, id);
  volume.last_id = std::max(volume.last_id, id);
}

base::Status Volumes::open() {
  ASSERT(committed_.empty());  // a volume from before a crash is never appended to
  const base::Result<std::vector<std::string>> names = store_.disk().list(store_.directory());
  if (!names) return base::fail(names.error());
  for (const std::string& name : *names) {
    if (const std::optional<std::uint64_t> number = volume_number(name)) volumes_.try_emplace(*number);
  }
  for (auto& [number, volume] : volumes_) {
    const std::string path = store_.path(volume_name(number));
    if (!std::ranges::binary_search(*names, volume_name(number))) return base::fail(base::Code::damaged, path + ": the file is missing");
    if (base::Status opened = open_for_loop(number); !opened) return opened;
    const base::Result<std::uint64_t> size = store_.volume_for_loop(number)->size();
    if (!size) return base::fail(size.error());
    if (*size < volume.bytes) return base::fail(base::Code::damaged, path + ": the file is truncated");
    if (*size < volume.live_bytes) return base::fail(base::Code::damaged, path + ": several rows refer to the same value");
    volume.bytes = *size;
    next_number_ = number + 1;
  }
  commit();
  return {};
}

base::Status Volumes::open_for_loop(std::uint64_t number) {
  auto file = store_.disk().open_page_file(store_.path(volume_name(number)), io::Open::existing);
  if (!file) return base::fail(file.error());
  store_.set_volume_for_loop(number, std::move(*file));
  return {};
}

base::Status Volumes::append(Age age, std::uint64_t id, std::string_view bulk, BulkReference& reference) {
  Tip& tip = tips_[static_cast<std::size_t>(age)];
  if (appending_ == nullptr) {
    if (base::Status begun = begin_appending(tip); !begun) return begun;
  }
  ASSERT(appending_ == &tip);
  ASSERT(!bulk.empty());
  reference.volume = tip.number;
  reference.offset = at(tip.number).bytes;
  reference.size = bulk.size();
  add(id, reference);
  buffer_.append(bulk);
  return buffer_.size() < buffer_bytes_ ? base::Status() : write_buffer();
}

base::Status Volumes::begin_appending(Tip& tip) {
  const std::uint64_t bytes_max = std::clamp(totals().live_bytes / kVolumesPerStore, bytes_min_, bytes_min_ * kVolumeGrowthMax);
  if (tip.file == nullptr || at(tip.number).bytes >= bytes_max) {
    if (base::Status synced = sync(tip); !synced) return synced;
    if (base::Status created = create(tip); !created) return created;
  }
  appending_ = &tip;
  return {};
}

base::Status Volumes::create(Tip& tip) {
  ASSERT(!volumes_.contains(next_number_));
  auto file = store_.disk().open_page_file(store_.path(volume_name(next_number_)), io::Open::create);
  if (!file) return base::fail(file.error());
  if (base::Status synced = as_final(store_.directory(), store_.disk().sync_directory(store_.directory())); !synced) return synced;
  if (base::Status opened = open_for_loop(next_number_); !opened) return opened;
  tip = {next_number_++, std::move(*file)};
  volumes_[tip.number] = committed_[tip.number] = Volume();
  return {};
}

base::Status Volumes::write_buffer() {
  if (buffer_.empty()) return {};
  // Committed values are never overwritten.
  ASSERT(at(appending_->number).bytes - buffer_.size() >= committed_.at(appending_->number).bytes);
  appending_->unsynced_bytes += buffer_.size();
  base::Status written = appending_->file->write(at(appending_->number).bytes - buffer_.size(), base::as_bytes(buffer_));
  buffer_.clear();
  return written;
}

base::Status Volumes::sync(Tip& tip) {
  if (std::exchange(tip.unsynced_bytes, 0) == 0) return {};
  return as_final(store_.path(volume_name(tip.number)), tip.file->sync());
}

base::Status Volumes::flush(std::uint64_t unsynced_max) {
  base::Status done = write_buffer();
  for (Tip& tip : tips_) {
    if (done && tip.unsynced_bytes > unsynced_max) done = sync(tip);
  }
  return done;
}

base::Status Volumes::release(const BulkReference& reference) {
  const auto found = volumes_.find(reference.volume);
  // A page that missed a write can bring an old reference back.
  if (found == volumes_.end() || found->second.live_bytes < reference.size)
    return base::fail(base::Code::damaged, store_.path(volume_name(reference.volume)) + ": a row refers to a value that was deleted");
  found->second.live_bytes -= reference.size;
  return {};
}

void Volumes::advance(std::uint64_t number, std::uint64_t id) {
  ASSERT(!is_tip(number));  // only a closed volume is cleaned
  volumes_.at(number).first_id = id;
}

void Volumes::commit() {
  ASSERT(buffer_.empty());
  committed_ = volumes_;
  appending_ = nullptr;
  check_invariants();
}

void Volumes::check_invariants() const {
  ASSERT(appending_ == nullptr);
  ASSERT(buffer_.empty());
  for (const auto& [number, volume] : volumes_) {
    ASSERT(number < next_number_);
    ASSERT(volume.live_bytes <= volume.bytes);
  }
  for (const Tip& tip : tips_) ASSERT(volumes_.contains(tip.number) == (tip.file != nullptr));
  ASSERT(tips_[0].number == 0 || tips_[0].number != tips_[1].number);
}

void Volumes::roll_back() {
  volumes_ = committed_;
  buffer_.clear();
  // This returns the space to a full disk. If it fails, the next append overwrites those bytes.
  if (const Tip* const tip = std::exchange(appending_, nullptr)) static_cast<void>(tip->file->truncate(at(tip->number).bytes));
  check_invariants();
}

// The directory needs no sync: a file that comes back after a crash has no references, and is deleted again.
base::Status Volumes::delete_empty() {
  check_invariants();
  for (const auto& [number, volume] : committed_) {
    if (volume.live_bytes > 0) continue;
    close(number);
    store_.set_volume_for_loop(number, nullptr);
    base::Status removed = store_.disk().remove(store_.path(volume_name(number)));
    if (!removed && removed.error().code != base::Code::not_found) return removed;
    volumes_.erase(number);
  }
  commit();
  return {};
}

void Volumes::close(std::uint64_t number) {
  for (Tip& tip : tips_) {
    if (tip.number != number) continue;
    ASSERT(&tip != appending_);
    tip = Tip();
  }
}

std::optional<std::uint64_t> Volumes::next_to_clean(std::uint64_t thorough_below) const {
  std::optional<std::uint64_t> cheapest;
  for (const auto& [number, volume] : volumes_) {
    const std::uint64_t garbage = volume.bytes - volume.live_bytes;
    // Each start leaves small volumes, which cleaning merges.
    const bool is_wasteful =
        is_tip(number) ? garbage > std::max(volume.live_bytes, bytes_min_) : volume.live_bytes < std::max(garbage, bytes_min_ / 2);
    const bool is_due = is_wasteful || (number < thorough_below && has_some_garbage(volume));
    if (is_due && volume.live_bytes > 0 && (!cheapest || volume.live_bytes < at(*cheapest).live_bytes)) cheapest = number;
  }
  return cheapest;
}

bool Volumes::has_garbage_below(std::uint64_t thorough_below) const {
  return std::any_of(volumes_.begin(), volumes_.lower_bound(thorough_below), [](const auto& one) { return has_some_garbage(one.second); });
}

VolumeTotals Volumes::totals() const {
  VolumeTotals totals;
  for (const auto& [number, volume] : volumes_) {
    totals.bytes += volume.bytes;
    totals.live_bytes += volume.live_bytes;
    totals.largest_live_bytes = std::max(totals.largest_live_bytes, volume.live_bytes);
    totals.has_empty = totals.has_empty || volume.live_bytes == 0;
  }
  return totals;
}

}  // namespace sqlite
