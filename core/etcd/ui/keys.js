// The key browser: lists keys, their earlier versions, and the difference between two versions.
'use strict';

const PAGE = 100;
const VERSIONS = 20;
let shown = {from: '', end: '', revision: '0'};  // where the next page begins

// The range end for a prefix: the first key after all keys with the prefix, or a zero byte if there is none.
function endOfPrefix(bytes) {
  const end = Array.from(bytes);
  while (end.length > 0 && end[end.length - 1] === 255) end.pop();
  if (end.length === 0) return Uint8Array.of(0);
  ++end[end.length - 1];
  return Uint8Array.from(end);
}
const keyAfter = (key) => toBase64([...bytesOf(key), 0]);

async function searchKeys(prefix, revision) {
  const bytes = encoder.encode(prefix);
  shown = {from: toBase64(bytes.length > 0 ? bytes : [0]), end: toBase64(endOfPrefix(bytes)), revision: revision || '0'};
  byId('keys').replaceChildren();
  byId('key').hidden = true;
  await showMore();
}

async function showMore() {
  const response = await callApi('kv/range', {key: shown.from, range_end: shown.end, revision: shown.revision, limit: PAGE, serializable: isStandby});
  const found = response.kvs || [];
  for (const pair of found) {
    const open = element('button', readable(pair.key), 'text');
    open.type = 'button';
    open.addEventListener('click', () => guarded('found', () => showKey(pair.key)));
    byId('keys').append(row(open, element('span', readable(pair.value), 'text'), element('span', pair.mod_revision, 'number'),
        element('span', pair.version, 'number')));
  }
  if (found.length > 0) shown.from = keyAfter(found[found.length - 1].key);
  byId('more').hidden = !response.more;
  const rows = byId('keys').childElementCount;
  byId('found').textContent = rows === 0 ? 'No keys found.' : response.more ? `The first ${rows} keys` : counted(rows, 'key');
}

// The versions of a key that are not compacted yet, newest first.
async function versionsOf(key) {
  const versions = [];
  let revision = '0';
  while (versions.length < VERSIONS) {
    let response;
    try {
      response = await callApi('kv/range', {key, revision, serializable: isStandby});
    } catch (error) {
      if (error instanceof ApiError && error.message.includes('compacted')) break;
      throw error;
    }
    const pair = (response.kvs || [])[0];
    if (!pair) break;
    versions.push(pair);
    if (pair.version === '1') break;
    revision = String(BigInt(pair.mod_revision) - 1n);
  }
  return versions;
}

// A line diff by longest common subsequence. Very long texts are shown as replaced entirely.
function difference(before, after) {
  const old = before.split('\n');
  const now = after.split('\n');
  if (old.length * now.length > 1_000_000) return [['removed', before], ['added', after]];
  const common = Array.from({length: old.length + 1}, () => new Uint32Array(now.length + 1));
  for (let i = old.length - 1; i >= 0; --i) {
    for (let j = now.length - 1; j >= 0; --j) common[i][j] = old[i] === now[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
  }
  const lines = [];
  let i = 0;
  let j = 0;
  while (i < old.length || j < now.length) {
    if (i < old.length && j < now.length && old[i] === now[j]) {
      lines.push(['same', old[i++]]);
      ++j;
    } else if (i < old.length && (j === now.length || common[i + 1][j] >= common[i][j + 1])) {
      lines.push(['removed', old[i++]]);
    } else {
      lines.push(['added', now[j++]]);
    }
  }
  return lines;
}

async function showKey(key) {
  const versions = await versionsOf(key);
  const place = byId('key');
  place.hidden = false;
  place.replaceChildren(element('h3', readable(key), 'text'));
  if (versions.length === 0) return place.append(element('p', 'The key was deleted or compacted.', 'note'));
  const choices = [versions.length > 1 ? 1 : 0, 0].map((chosen, index) => {
    const choice = element('select');
    choice.setAttribute('aria-label', index === 0 ? 'before' : 'after');
    versions.forEach((version, at) => choice.append(new Option(`revision ${version.mod_revision}, version ${version.version}`, String(at))));
    choice.value = String(chosen);
    return choice;
  });
  const text = element('div', '', 'text');
  const compare = () => {
    const [before, after] = choices.map((choice) => readable(versions[Number(choice.value)].value));
    const lines = choices[0].value === choices[1].value ? after.split('\n').map((line) => ['plain', line]) : difference(before, after);
    text.replaceChildren(...lines.map(([kind, line]) => element('span', line + '\n', kind)));
  };
  for (const choice of choices) choice.addEventListener('change', compare);
  const lease = versions[0].lease ? `, attached to lease ${BigInt(versions[0].lease).toString(16)}` : '';
  place.append(element('p', `Created at revision ${versions[0].create_revision}${lease}`, 'note'), choices[0], ' → ', choices[1], text);
  compare();
}
