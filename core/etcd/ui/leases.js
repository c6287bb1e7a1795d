// Lists leases by remaining TTL, shortest first.
'use strict';

const CHECKED_MAX = 200;
const CONCURRENT_REQUESTS = 10;

async function showLeases() {
  const response = await callApi('lease/leases');
  const all = (response.leases || []).map((lease) => lease.ID);
  const some = all.slice(0, CHECKED_MAX);
  const checked = [];
  while (some.length > 0) checked.push(...await Promise.all(some.splice(0, CONCURRENT_REQUESTS).map((ID) => callApi('lease/timetolive', {ID, keys: true}))));
  checked.sort((a, b) => Number(a.TTL || 0) - Number(b.TTL || 0));
  byId('leases').replaceChildren(...checked.slice(0, 30).map((lease) => {
    const keys = (lease.keys || []).map(readable);
    return row(element('span', BigInt(lease.ID).toString(16), 'text'), `${lease.TTL || 0} s of ${lease.grantedTTL || 0} s`,
        element('span', keys.slice(0, 3).join(', ') + (keys.length > 3 ? ` and ${grouped(keys.length - 3)} more` : ''), 'text'));
  }));
  byId('leases-found').textContent = counted(all.length, 'lease') + (all.length > CHECKED_MAX ? `; only the first ${CHECKED_MAX} were checked` : '');
}
