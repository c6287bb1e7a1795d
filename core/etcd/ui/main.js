// The periodic refresh, the member table and the event handlers.
'use strict';

const REFRESH_INTERVAL_MS = 5000;

// Runs `work` and shows any error in the element with the id `place`.
async function guarded(place, work) {
  try {
    await work();
  } catch (error) {
    byId(place).textContent = error.name === 'TimeoutError' ? 'The request timed out.' : error.message;
    if (/user name is empty|invalid auth token/.test(error.message)) showLogin();
  }
}

function showLogin() {
  token = '';
  byId('login').hidden = false;
}

const nameOf = (member) => member.name || (member.peerURLs || ['a new member'])[0];

// The size of the database files against the quota. A member without a quota reports a negative one.
function databaseSizeOf(status) {
  const [size, quota] = [Number(status.dbSize || 0), Number(status.dbSizeQuota || 0)];
  if (quota <= 0) return inBytes(size) + (quota < 0 ? ' (no quota)' : '');
  return `${inBytes(size)} of ${inBytes(quota)} quota (${size < quota / 100 ? '< 1 %' : percent(size, quota)})`;
}

// Requests the status from each member directly. If the browser cannot reach one, this member's peer connection to it decides.
async function refreshMembers(stats) {
  const list = await callApi('cluster/member/list', {linearizable: false});
  const self = list.header.member_id;
  const status = await Promise.all((list.members || []).map((member) =>
    callApi('maintenance/status', {}, member.ID === self ? '' : (member.clientURLs || [''])[0])
        .then((one) => (one.header.member_id === member.ID ? one : null)).catch(() => null)));
  const indices = status.filter(Boolean).map((one) => Number(one.raftAppliedIndex || 0));
  const isReached = (id) => stats.reached_members.includes(id);
  const members = (list.members || []).map((member, index) => ({
    id: member.ID, name: nameOf(member), isLearner: Boolean(member.isLearner), url: (member.clientURLs || [''])[0], status: status[index],
    isReachable: status[index] !== null || isReached(member.ID),
    behind: status[index] ? Math.max(...indices) - Number(status[index].raftAppliedIndex || 0) : 0,
  })).sort((a, b) => a.name.localeCompare(b.name));
  const leader = status.find((one) => one && one.leader && one.leader !== '0')?.leader;
  byId('members').replaceChildren(...members.map((member) => {
    const {status: own} = member;
    const state = own ? element('span', 'responding', 'good') : member.isReachable
      ? element('span', 'connected, but not reachable from this browser', 'open') : element('span', 'unreachable', 'bad');
    const link = element('a', member.url);
    if (/^https?:\/\//.test(member.url)) link.href = member.url + '/ui';
    const name = element('strong', member.name + (member.id === self ? ' (this member)' : ''));
    const role = member.id === leader ? 'leader' : member.isLearner ? 'learner' : member.isReachable ? 'follower' : '–';
    const details = own ? [grouped(member.behind), databaseSizeOf(own), inBytes(own.dbSizeInUse || 0), own.version] : Array(4).fill('–');
    return row(name, role, state, ...details, link);
  }));
  return {members, hasLeader: Boolean(leader), self};
}

async function fetchAlarms(members) {
  const response = await callApi('maintenance/alarm');
  return (response.alarms || []).map((alarm) => ({
    kind: alarm.alarm, member: members.find((member) => member.id === alarm.memberID)?.name || 'a member'}));
}

let isMetricsOnly = false;  // true on a port without the JSON gateway

async function refresh() {
  try {
    const stats = await refreshCharts();
    const facts = {
      hasLeader: stats.has_leader, members: [], alarms: [], used: stats.store_bytes, quota: stats.quota_bytes,
      descriptors: stats.descriptors, descriptorsMax: stats.descriptors_max, repairs: stats.repairs, standby: stats.standby};
    isStandby = Boolean(stats.standby);
    byId('where').textContent = location.host;
    if (!isMetricsOnly && byId('login').hidden) {
      try {
        const seen = await refreshMembers(stats);
        Object.assign(facts, {members: seen.members, hasLeader: seen.hasLeader || facts.hasLeader, alarms: await fetchAlarms(seen.members)});
      } catch (error) {
        if (/user name is empty|invalid auth token/.test(error.message)) showLogin();
        else if (error instanceof SyntaxError || /Not Found|404/.test(error.message)) isMetricsOnly = true;
        else if (!/permission denied/.test(error.message)) throw error;
      }
    }
    if (!isMetricsOnly && byId('login').hidden) {
      await refreshLoad(stats.store_bytes).catch((error) => { byId('slowest-found').textContent = error.message; });
    }
    for (const section of document.querySelectorAll('.with-keys')) section.hidden = isMetricsOnly || !byId('login').hidden;
    showVerdict(facts);
  } catch {
    byId('verdict').className = 'bad';
    byId('verdict').textContent = document.title = 'This member is unreachable';
    byId('causes').replaceChildren(element('li', 'Check its log. The process may have exited, or may still be starting.'));
  }
  setTimeout(refresh, REFRESH_INTERVAL_MS);
}

byId('login').addEventListener('submit', (event) => {
  event.preventDefault();
  const form = event.target;
  guarded('login-error', async () => {
    byId('login-error').textContent = '';
    const response = await callApi('auth/authenticate', {name: form.user.value, password: form.password.value});
    token = response.token;
    form.password.value = '';
    form.hidden = true;
  });
});
byId('search').addEventListener('submit', (event) => {
  event.preventDefault();
  guarded('found', () => searchKeys(event.target.prefix.value, event.target.revision.value));
});
byId('more').addEventListener('click', () => guarded('found', showMore));
byId('measure').addEventListener('submit', (event) => {
  event.preventDefault();
  guarded('sizes-found', () => measure(event.target.prefix.value));
});
byId('list-leases').addEventListener('click', () => guarded('leases-found', showLeases));
refresh();
