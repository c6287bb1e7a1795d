// The table of members.
'use strict';

const nameOf = (member) => member.name || (member.peerURLs || ['a new member'])[0];

// The size of the database files against the quota. A member without a quota reports a negative one.
function databaseSizeOf(status) {
  const [size, quota] = [Number(status.dbSize || 0), Number(status.dbSizeQuota || 0)];
  if (quota <= 0) return inBytes(size) + (quota < 0 ? ' (no quota)' : '');
  return `${inBytes(size)} of ${inBytes(quota)} quota (${size < quota / 100 ? '< 1 %' : percent(size, quota)})`;
}

// Requests the status from each member directly. If the browser cannot reach one, this member's peer connection to it decides.
// `ownColumns` returns the application's cells for a member's status, which may be null.
async function refreshMembers(stats, ownColumns = () => []) {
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
    const details = own ? [grouped(member.behind), databaseSizeOf(own), inBytes(own.dbSizeInUse || 0)] : Array(3).fill('–');
    return row(name, role, state, ...details, ...ownColumns(own), link);
  }));
  return {members, hasLeader: Boolean(leader), self};
}
