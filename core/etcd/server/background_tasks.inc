// core/etcd/server/background_tasks.inc: etcd's background tasks, one per line, in the order in which they receive events.
//
// To add a task, define `std::unique_ptr<BackgroundTask> make_<name>(ServiceContext& context)` in a new file, and add a line here.
TASK(version_monitor)
TASK(auto_compaction)
TASK(downgrade_monitor)
TASK(downgrade_watch)
TASK(hash_check)
TASK(compaction_check)
TASK(import_announcer)
