// core/etcd/server/background_tasks.inc: the background tasks of a member, one per line, in the order in which they receive events.
//
// To add a task, define `std::unique_ptr<BackgroundTask> make_<name>(ServiceContext& context)` in a new file, and add a line here.
TASK(version_monitor)
TASK(level_monitor)
TASK(auto_compaction)
TASK(downgrade_monitor)
TASK(downgrade_watch)
TASK(state_check)
TASK(hash_check)
TASK(compaction_check)
TASK(descriptor_watch)
