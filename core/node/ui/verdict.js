// The health summary: the problems of the cluster, most severe first, each with a remedy.
'use strict';

const WARNING_SHARE = 0.8;

// `facts`: {hasLeader, members: [{name, isLearner, isReachable, behind}], alarms: [{kind, member}], used, quota, descriptors, descriptorsMax, needsLogin,
// repairs: the causes of those within 24 hours, howToFreeSpace: an imperative, ownCauses: the application's [{level, what, help}]}
function causesOf(facts) {
  const causes = [];
  const add = (level, what, help) => causes.push({level, what, help});
  const voters = facts.members.filter((member) => !member.isLearner);
  const unreachable = facts.members.filter((member) => !member.isReachable);
  const unreachableVoters = voters.filter((member) => !member.isReachable);
  if (!facts.hasLeader) {
    add('bad', 'No leader: the cluster cannot accept writes',
        unreachableVoters.length * 2 >= voters.length && voters.length > 0
            ? `Start ${unreachableVoters.map((member) => member.name).join(', ')}. A majority of the ${voters.length} voting members must be running.`
            : 'An election may be in progress. If this persists, check that the members can reach each other.');
  }
  for (const alarm of facts.alarms) {
    if (alarm.kind === 'NOSPACE') add('bad', 'Writes are rejected: the database quota is exceeded (NOSPACE alarm)',
        facts.howToFreeSpace + ' or restart with a larger --quota-backend-bytes. Then run `etcdctl alarm disarm`.');
    if (alarm.kind === 'CORRUPT') add('bad', `Writes are rejected: ${alarm.member} is corrupt (CORRUPT alarm)`,
        'Replace that member, then run `etcdctl alarm disarm`.');
  }
  if (facts.hasLeader && unreachable.length > 0) {
    const spare = Math.ceil(voters.length / 2) - 1 - unreachableVoters.length;
    add(spare > 0 ? 'open' : 'bad', `${unreachable.map((member) => member.name).join(', ')} ${unreachable.length === 1 ? 'is' : 'are'} unreachable`,
        `${unreachable.length === 1 ? 'Check its log and restart it' : 'Check their logs and restart them'}. The cluster is available${
          spare > 0 ? ` and tolerates ${counted(spare, 'more failure')}` : ', but one more failure would lose the quorum'}.`);
  }
  for (const member of facts.members) {
    if (member.isReachable && member.behind > 5000) add('open', `${member.name} is ${grouped(member.behind)} entries behind`,
        'The member catches up automatically, unless its disk or network is too slow.');
  }
  if (facts.quota > 0 && facts.used >= WARNING_SHARE * facts.quota && !facts.alarms.some((alarm) => alarm.kind === 'NOSPACE')) {
    add('open', `The database uses ${Math.round(100 * facts.used / facts.quota)} % of its quota`,
        facts.howToFreeSpace + ', or raise --quota-backend-bytes.');
  }
  if (facts.descriptorsMax > 0 && facts.descriptors >= WARNING_SHARE * facts.descriptorsMax) {
    add('open', 'This member is running out of file descriptors', 'Raise LimitNOFILE, or find the client that opens too many connections.');
  }
  if (facts.repairs && facts.repairs.length > 0) {
    add('open', `This member has repaired itself (${facts.repairs.join(', ')})`,
        'Check its disk and memory, because a third repair within 24 hours is refused. The old files are in quarantine/.');
  }
  causes.push(...facts.ownCauses);
  const order = {bad: 0, open: 1, good: 2};
  return causes.sort((a, b) => order[a.level] - order[b.level]);
}

function showVerdict(facts) {
  const causes = causesOf(facts);
  const title = byId('verdict');
  title.className = causes.length > 0 ? causes[0].level : 'good';
  const members = facts.members.length;
  if (causes.length > 0) title.textContent = causes[0].what;
  else if (members === 0) title.textContent = 'This member is healthy';
  else title.textContent = `Healthy: ${counted(members, 'member')} available`;
  document.title = title.textContent;
  byId('causes').replaceChildren(...causes.map((cause, index) => element('li', index === 0 ? cause.help : `${cause.what}. ${cause.help}`)));
}

function showUnreachable() {
  byId('verdict').className = 'bad';
  byId('verdict').textContent = document.title = 'This member is unreachable';
  byId('causes').replaceChildren(element('li', 'Check its log. The process may have exited, or may still be starting.'));
}
