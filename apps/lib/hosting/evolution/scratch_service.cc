#include "apps/lib/hosting/evolution/scratch_service.h"

#include <chrono>
#include <vector>

#include "core/api/level.pb.h"
#include "core/api/membership.pb.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/restore/restore.h"
#include "core/service/evolution/comparison.h"

namespace hosting::evolution::inline lockstep_internal {

namespace {

constexpr base::Term kScratchTerm{1};
constexpr base::Duration kScratchPoll = std::chrono::milliseconds(100);

struct CopyProgress final : node::RestoreTimeouts {
  bool is_over() override { return false; }
  void on_rows(std::uint64_t written, std::uint64_t all) override { report(written, all); }
  std::function<void(std::uint64_t done, std::uint64_t all)> report;
};

}  // namespace

ScratchService::ScratchService(const io::real::DataDirectory& directory, const archive::Application& application)
    : world_(directory, io::real::ObserverOptions{.level = io::Level::fatal}), application_(application.make(world_.world())) {}

base::Status ScratchService::open(const service::BackupFile& backup,
                                  const std::function<void(std::uint64_t done, std::uint64_t all)>& on_progress) {
  const node::BackupRows rows = [&backup](node::RowConsumer& consumer) { return backup.visit_restored(consumer); };
  const base::Result<node::RowTotals> totals = node::check_rows(rows);
  if (!totals) return base::fail(totals.error());
  CopyProgress progress;
  progress.report = on_progress;
  const base::EntryId last{kScratchTerm, base::LogIndex(1)};
  const io::World& world = world_.world();
  const base::Status written = node::write_store(world.disk, world.random, rows, *totals, machine().store_options(), last, progress);
  if (!written) return base::fail(written.error().code, "cannot copy the backup into TMPDIR: " + written.error().detail);

  machine().open({node::kRestoredGeneration, last.index}, last.index.next(), *this, *this);
  while (!status_) world_.run_turn(kScratchPoll);
  if (!*status_) return *status_;
  if (machine().versions().too_old_version() == 0) return found_cluster();
  const service::BreakingChange why = service::too_old(machine().versions().too_old_version(), machine().declared_schema().oldest_version);
  return base::fail(base::Code::invalid, why.change + "; " + why.remedy);
}

base::Status ScratchService::found_cluster() {
  machine().apply_empty({kScratchTerm, machine().applied().next()});
  lockstep::FeatureLevel level;
  level.set_level(node::to_number(node::kNewestLevel));
  membershippb::Member member;
  member.set_id(1);
  member.mutable_member_attributes()->set_name("upgrade check");
  std::vector<std::string> commands = {node::encode_command(node::kRaiseLevelCommand, level),
                                       node::encode_command(node::kPublishCommand, member),
                                       encode(service::Command{service::CommandKind::release})};
  // A leader does this once all members run a new build.
  for (const service::CrashedHandler& handler : machine().crash_tables().all_crashed()) {
    commands.push_back(service::encode_crash_command({service::CommandKind::enable, {}, handler.name}));
  }
  for (std::string& command : commands) {
    if (base::Status applied = apply(std::move(command)); !applied) return applied;
  }
  ASSERT(!machine().work().holds_timers());
  return {};
}

base::Status ScratchService::apply(std::string command) {
  now_ = now_ + std::chrono::microseconds(1);
  if (service::is_service_command(command)) service::write_stamp(command, {now_, world_.world().clock.wall_now()});
  replica::Command entry{{kScratchTerm, machine().applied().next()}, {}, command};
  const base::Result<bool> admitted = machine().apply_gate()->admit({entry, {}, base::MemberId::none});
  if (!admitted) return base::fail(admitted.error());
  if (!*admitted) return base::fail(base::Code::io, "the process has no file descriptor left");

  const base::Result<std::string> evaluated = service::is_service_command(command) ? machine().evaluate_aside(entry) : command;
  if (!evaluated) return base::fail(evaluated.error());
  entry.bytes = *evaluated;
  const base::Result<replica::Effect> effect = machine().apply(entry, nullptr);
  return effect ? end_turn_if_long() : base::fail(effect.error());
}

base::Status ScratchService::end_turn_if_long() {
  constexpr std::uint64_t kUnstoredBytesMax = 16U << 20U;
  if (world_.world().loop.budget().is_spent()) world_.run_turn({});
  while (*status_ && machine().unmaterialised_bytes() >= kUnstoredBytesMax) {
    if (!machine().backend().has_room_for(0)) return base::fail(base::Code::no_space, "the disk of TMPDIR is full; name another directory");
    world_.run_turn(kScratchPoll);
  }
  return *status_;
}

}  // namespace hosting::evolution
