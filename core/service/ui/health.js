// A service's part of the health summary.
'use strict';

// Returns [what, help] for a kind of unfinished work (core/service/crash/crashes.proto).
function describeWork({kind, name}, count, metrics) {
  const see = '`lockstep crashes list` gives the reason, and `lockstep doctor` the remedy.';
  const error = '`lockstep crashes list` shows the last error.';
  const migrated = (rows) => grouped(metrics.sum('lockstep_service_migration_rows', {migration: name, rows}));
  const progress = () => `${migrated('read')} of ${migrated('source')} rows`;
  switch (kind) {
    case 'founding': return ['The cluster is new, and serves no clients until it has run its hooks', see];
    case 'held': return ['A restore holds all timers, tasks and outboxes', 'Unless this is a side copy, run `lockstep snapshot release`.'];
    case 'held-outboxes': return ['A restore holds all outboxes', 'Unless this is a side copy, run `lockstep snapshot release`.'];
    case 'converting': return [`The migration ${name} has read ${progress()}`, 'The next version begins when it has finished.'];
    case 'migration': return [`The migration ${name} has stopped after ${progress()}`, see];
    case 'awaited': return [`The next version waits for the tasks ${name}`, 'It goes on when they have finished.'];
    case 'filling': return [`The index ${name} is being filled`, 'The handlers that need it wait until it is complete.'];
    case 'index': return [`The index ${name} is incomplete, and nothing fills it`, see];
    case 'hook': return [`The hook ${name} has not finished, so the version cannot rise`, see];
    case 'failed': return [`${counted(count, 'run')} of ${name} failed`, 'Remove the cause, and run `lockstep crashes retry-work --all`.'];
    case 'lost': return [`${counted(count, 'run')} did not fit into the list of failed work`, see];
    case 'timers': return [`Timers or tasks of ${name} are due, but cannot run`, see];
    case 'retrying': return [`The outbox ${name} is retrying ${counted(count, 'request')}`, error];
    case 'outbox': return [`The outbox ${name} cannot finish ${counted(count, 'request')}`, error];
    case 'upgrade': return ['An upgrade of the service has not finished', 'It goes on once all members run the same build.'];
    case 'migrating': return [`The next version waits for tasks before it drops ${name}`, 'It goes on when they have finished.'];
    case 'drop': return [`The next version waits until ${name} can be dropped`, see];
    case 'erasing': return [`The dropped table ${name} has ${counted(count, 'row')} left`, 'The leader is erasing them.'];
    case 'dropped-in-use': return [`A handler uses ${name}, which is dropped`, 'Run a build that tests `at.version` first.'];
    case 'undeclared': return [`The service does not declare the table ${name}`, 'Declare it again, or drop it.'];
    case 'comparing': return [`This member compares ${counted(count, 'more row')} with a new build`, 'It serves clients when it has finished.'];
    case 'checking-claim': return [`This member checks keeps_indexes() of the migration ${name}`, 'The upgrade waits for the result.'];
    case 'untrue-claim': return [`The upgrade waits, because keeps_indexes() of the migration ${name} is untrue`, see];
    case 'wrong-index': return [`The index ${name} does not match its table`, see];
    case 'unchecked': return [`This member runs with --unsafe-skip-${name}-check`, 'Remove that flag.'];
    default: return [`The service has unfinished work of the kind ${kind}`, see];
  }
}

const HARMLESS_WORK = ['filling', 'retrying', 'held', 'held-outboxes', 'converting', 'awaited', 'upgrade', 'migrating', 'erasing', 'undeclared',
  'comparing', 'checking-claim'];

function serviceCauses(metrics) {
  const causes = [];
  const add = (level, what, help) => causes.push({level, what, help});
  for (const {labels, value} of metrics.samples('lockstep_service_disabled_method')) {
    if (value > 0) {
      add('bad', `Calls of ${labels.method} are refused, because its handler crashed`, 'The log has the stack trace. Deploy a build that fixes it.');
    }
  }
  for (const {labels, value} of metrics.samples('lockstep_service_unfinished_work')) {
    if (value > 0) add(HARMLESS_WORK.includes(labels.kind) ? 'open' : 'bad', ...describeWork(labels, value, metrics));
  }
  if (metrics.sum('lockstep_repair_in_progress') > 0) add('bad', 'This member is repairing itself', 'It serves no clients meanwhile.');
  return causes;
}

// What this member knows of its peers, for a page that cannot list the members.
function peerCauses(metrics) {
  const silent = metrics.samples('etcd_network_active_peers').filter((sample) => sample.value === 0);
  if (silent.length === 0) return [];
  return [{level: 'open', what: `This member cannot reach ${counted(silent.length, 'other member')}`, help: 'Check their logs and the network.'}];
}

// Finds problems that no metric names, such as a leader that cannot confirm reads.
async function readinessCauses() {
  let help = 'The check /readyz timed out.';
  try {
    const response = await fetch('/readyz?exclude=non_learner', {signal: AbortSignal.timeout(3000)});
    if (response.ok) return [];
    help = (await response.text()).split('\n').filter((line) => line.startsWith('[-]')).map((line) => line.slice(3)).join('; ');
  } catch (error) {
    if (error.name !== 'TimeoutError') throw error;
  }
  return [{level: 'bad', what: 'This member is not ready', help}];
}

function alarmsOf(metrics, members) {
  return metrics.samples('etcd_debugging_server_alarms').map(({labels}) => {
    const id = BigInt('0x' + labels.server_id).toString();
    return {kind: labels.alarm_type, member: members.find((member) => member.id === id)?.name || 'a member'};
  });
}
