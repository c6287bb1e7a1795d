#include "core/archive/replay.h"

#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/log/log_api.h"
#include "core/replica/amendments.h"
#include "core/replica/command.h"
#include "io/budget.h"
#include "storage/sqlite/snapshot_builder.h"

namespace archive::inline lockstep_internal {

namespace {

constexpr base::StoreGeneration kScratchGeneration{1};

base::Status for_each_piece(io::Disk& archive, const File& base, const std::function<base::Status(std::string)>& take) {
  if (base.damage) return base::fail(*base.damage);
  base::Result<FileReader> reader = FileReader::open(archive, base.name);
  if (!reader) return base::fail(reader.error());
  for (;;) {
    std::string piece;
    const base::Result<bool> has_piece = reader->next(piece);
    if (!has_piece) return base::fail(has_piece.error());
    if (!*has_piece) return {};
    if (base::Status taken = take(std::move(piece)); !taken) return taken;
  }
}

std::unexpected<base::Error> scratch_error(const base::Error& error) {
  return base::fail(error.code, "the temporary store has failed: " + error.detail);
}

std::unexpected<base::Error> interrupted() { return base::fail(base::Code::unavailable, "interrupted"); }

}  // namespace

base::Result<base::Hash128> check_base(io::Disk& archive, const File& base) {
  std::optional<sqlite::SnapshotHeader> header;
  const base::Status read = for_each_piece(archive, base, [&header](std::string piece) -> base::Status {
    if (header) return {};
    sqlite::SnapshotParser parser;
    parser.feed(std::move(piece));
    if (parser.next()) header = parser.header();
    return {};
  });
  if (!read) return base::fail(read.error());
  if (!header) return base::fail(base::Code::invalid, "the file " + to_text(base.name) + " has no snapshot that this release reads");
  return header->state;
}

// --- the base ---------------------------------------------------------------------------------------

Replay::Replay(ReplayHost& host, const History& history, const FileName& base)
    : host_(host),
      history_(history),
      base_(base),
      application_(host.make_application()),
      reader_(host.archive(), history, base.index),
      index_(base.index),
      verified_(base.index) {}

Replay::~Replay() {
  if (!machine().is_open()) return;
  completed_.reset();
  machine().close(*this);
  while (!completed_) host_.run_turn(true);
}

base::Result<std::unique_ptr<Replay>> Replay::open(ReplayHost& host, const History& history, const File& base) {
  std::unique_ptr<Replay> replay(new Replay(host, history, base.name));
  if (base::Status loaded = replay->load(base); !loaded) return base::fail(loaded.error());
  return replay;
}

base::Status Replay::load(const File& base) {
  const io::World& world = host_.world();
  const base::StoreMark mark{kScratchGeneration, index_};
  {
    sqlite::SnapshotBuilder builder(world.disk, world.random, machine().store_options(), mark);
    base::Status built = for_each_piece(host_.archive(), base, [&](std::string piece) -> base::Status {
      if (host_.is_interrupted()) return interrupted();
      const base::Status added = builder.add(std::move(piece));
      return added ? added : scratch_error(added.error());
    });
    if (!built) return built;
    if (const base::Status finished = builder.finish(); !finished) return scratch_error(finished.error());
  }
  machine().open(mark, index_.next(), *this, *this);
  while (!completed_) host_.run_turn(true);
  if (!*completed_) return base::fail(completed_->error().code, "cannot open " + to_text(base.name) + ": " + completed_->error().detail);
  depends_on_build_ = !has_outcomes();
  return {};
}

// --- entries ----------------------------------------------------------------------------------------

base::Status Replay::wait_until(const std::function<bool()>& is_done) {
  while (!failure_ && !host_.is_interrupted() && !is_done()) host_.run_turn(true);
  if (failure_) return scratch_error(*failure_);
  return host_.is_interrupted() ? interrupted() : base::Status();
}

base::Result<bool> Replay::read_entry() {
  const auto end = [this] { return reader_.first().plus(static_cast<std::uint64_t>(reader_.batch().entries_size())); };
  while (end() <= index_.next()) {
    if (base::Result<bool> has_batch = reader_.next(); !has_batch || !*has_batch) return has_batch;
    const AppliedState& applied = reader_.batch().applied();
    if (applied.index() < index_.value() || applied.hash().empty() || !host_.compares_hashes()) continue;
    if (history_.doubt_at(base::LogIndex(applied.index()))) continue;
    hashes_[base::LogIndex(applied.index())] = applied.hash();
    if (base::Status same = compare_hash(); !same) return base::fail(same.error());
  }
  ASSERT(reader_.first() <= index_.next());
  entry_ = &reader_.batch().entries(static_cast<int>(index_.next().since(reader_.first())));
  return true;
}

// The hashes up to that entry are ignored, so any confirmation comes after it.
std::optional<base::LogIndex> Replay::doubt() const { return verified_ == base_.index ? history_.doubt_at(base_.index) : std::nullopt; }

base::Status Replay::compare_hash() {
  if (hashes_.empty() || hashes_.begin()->first != index_) return {};
  const std::string expected = std::move(hashes_.extract(hashes_.begin()).mapped());
  if (expected != node::hash_bytes(machine().state_hash())) {
    has_diverged_ = true;
    if (doubt()) {
      const bool has_earlier_base = history_.bases.front().name.index < base_.index;
      return base::fail(base::Code::damaged, "the file " + to_text(base_) + " is from a member that had diverged, as entry " +
                                                 to_text(*doubt()) + " reports" +
                                                 (depends_on_build_ ? ", or this is not the build that the members ran" : "") +
                                                 (has_earlier_base ? "; move the file away to replay from an earlier base" : ""));
    }
    return base::fail(base::Code::damaged, "the replay's state after entry " + to_text(index_) + " differs from the member's, although " +
                                               "they were equal after entry " + to_text(verified_) +
                                               (depends_on_build_ ? "; use the build that the members ran, or" : "; use") +
                                               " --skip-hash-check if that member had diverged");
  }
  verified_ = index_;
  return {};
}

base::Result<bool> Replay::step(std::string* response) {
  const std::uint64_t unwritten_max = 16 * host_.piece_bytes();
  // The store writes its rows only between turns.
  if (host_.world().loop.budget().spent() >= io::kTurnShare || machine().unmaterialised_bytes() >= unwritten_max) {
    host_.run_turn(false);
    const base::Status waited = wait_until([&] { return machine().unmaterialised_bytes() < unwritten_max; });
    if (!waited) return base::fail(waited.error());
  }
  if (base::Result<bool> has_entry = read_entry(); !has_entry || !*has_entry) return has_entry;
  if (const base::Status applied = apply(response); !applied) {
    return base::fail(applied.error().code, "cannot apply entry " + to_text(index_.next()) + ": " + applied.error().detail);
  }
  index_ = index_.next();
  ASSERT(machine().applied() == index_);
  if (base::Status same = compare_hash(); !same) return base::fail(same.error());
  return true;
}

base::Status Replay::apply(std::string* response) {
  const base::EntryId id{base::Term(entry_->term()), index_.next()};
  if (response != nullptr) response->clear();
  if (entry_->kind() == static_cast<std::uint32_t>(base::EntryKind::empty)) {
    machine().apply_empty(id);
    return {};
  }
  if (entry_->kind() == static_cast<std::uint32_t>(base::EntryKind::configuration)) {
    const base::Result<raft::Configuration> configuration = raft::decode_configuration(entry_->data());
    if (!configuration) return base::fail(configuration.error());
    machine().apply_configuration(id, *configuration);
    return {};
  }
  base::Result<replica::Effect> effect = apply_command(id, response);
  while (effect && machine().is_within_entry()) {
    host_.run_turn(false);
    effect = machine().go_on(response);
  }
  return effect ? base::Status() : base::fail(effect.error());
}

base::Result<replica::Effect> Replay::apply_command(base::EntryId id, std::string* response) {
  const base::Result<replica::DecodedCommand> decoded = replica::decode_command(entry_->data());
  if (!decoded) return base::fail(decoded.error());
  const replica::Command command{id, decoded->requester, decoded->bytes};
  if (replica::ApplyGate* const gate = machine().apply_gate()) {
    const std::vector<std::string_view> amendments(entry_->amendments().begin(), entry_->amendments().end());
    for (const std::string_view amendment : amendments) {
      if (gate->amended_entry(amendment) != id.index) return base::fail(base::Code::invalid, "this build does not know its amendment");
    }
    const base::Result<bool> admitted = gate->admit({command, amendments, base::MemberId::none});
    if (!admitted) return base::fail(admitted.error());
    if (!*admitted) return base::fail(base::Code::io, "the process has no file descriptor left");
  }
  if (on_command_) {
    if (const base::Status observed = on_command_(command); !observed) return base::fail(observed.error());
  }
  return machine().apply(command, response);
}

// --- backups ----------------------------------------------------------------------------------------

base::Status Replay::run_job(sqlite::RowSnapshot& rows, const std::function<base::Status(sqlite::Rows&)>& work) {
  struct Job final : sqlite::RowWork {
    explicit Job(const std::function<base::Status(sqlite::Rows&)>& its_work) : work(its_work) {}
    base::Status run(sqlite::Rows& its_rows) override { return work(its_rows); }
    void finished(const base::Status& done) override { status = done; }

    const std::function<base::Status(sqlite::Rows&)>& work;
    std::optional<base::Status> status;
  };
  if (host_.is_interrupted()) return interrupted();
  Job job(work);
  if (const base::Status begun = rows.submit(job); !begun) return scratch_error(begun.error());
  while (!job.status) host_.run_turn(true);
  return *job.status;
}

base::Status Replay::write_backup(const MakeBackup& make, const std::function<base::Status(std::string_view)>& write) {
  // The removal of compacted revisions would fill the -wal file that the reader pins.
  const auto is_at_rest = [this] {
    return !machine().is_removing() && machine().backend().stored_batch() >= machine().backend().newest_batch();
  };
  if (base::Status waited = wait_until(is_at_rest); !waited) return waited;
  const base::Result<std::unique_ptr<sqlite::RowSnapshot>> rows = machine().take_rows(2);
  if (!rows) return scratch_error(rows.error());
  ASSERT((*rows)->applied().index == index_);
  const std::unique_ptr<node::BackupSource> backup = make(machine(), (*rows)->applied());
  const std::size_t piece_bytes = host_.piece_bytes();
  std::string piece;
  for (const bool is_measured : {false, true}) {
    for (base::Result<bool> has_more = true; *has_more; piece.clear()) {
      base::Status done = run_job(**rows, [&](sqlite::Rows& its_rows) -> base::Status {
        has_more = is_measured ? backup->write_some(its_rows, piece_bytes, piece) : backup->measure_some(its_rows, piece_bytes);
        return has_more ? base::Status() : base::fail(has_more.error());
      });
      if (done) done = write(piece);
      if (!done) return done;
    }
  }
  return write(backup->checksum());
}

}  // namespace archive
