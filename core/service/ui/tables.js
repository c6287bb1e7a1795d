// The list of tables, and the rows of one. Rows are untrusted, so they reach the page only through element().
'use strict';

const VALUE_TITLES = {timers: 'Deadline', tasks: 'Next step', outbox: 'Request', set: '', index: ''};

let listing = null;  // {table, prefix, next} of the rows that are shown

function stateOf(table, metrics) {
  if (table.kind === 'unknown') return element('span', 'in the store, but not in this build', 'open');
  if (table.kind === 'timers') return `${counted(table.rows, 'timer')} set`;
  if (table.kind === 'tasks') return `${counted(table.rows, 'task')} running`;
  if (metrics.sum('lockstep_service_index_filling', {index: table.name}) > 0) return element('span', 'being filled', 'open');
  if (table.kind !== 'outbox') return '';
  const outbox = {outbox: table.name};
  const [responses, failures] = ['response', 'failure'].map((result) => metrics.sum('lockstep_service_outbox_attempts_total', {...outbox, result}));
  const text = `${counted(table.rows, 'request')} pending; on this member ${counted(metrics.sum('lockstep_service_outbox_calls', outbox), 'call')
  } running, ${counted(responses, 'response')}, ${counted(failures, 'failure')}`;
  return element('span', text, failures > 0 && table.rows > 0 ? 'open' : '');
}

function showTables(stats, metrics, canListRows) {
  const sessions = counted(metrics.sum('lockstep_service_sessions'), 'session');
  const hint = canListRows ? 'select a name for its rows' : stats.shows_rows ? 'rows are shown on the client port' : 'rows need --enable-ui-rows';
  byId('tables-note').textContent = `and ${sessions}; ${hint}`;
  const focused = document.activeElement.closest('#tables button')?.textContent;
  byId('tables').replaceChildren(...stats.tables.map((table) => {
    const name = element(canListRows ? 'button' : 'strong', table.name);
    if (canListRows) name.addEventListener('click', () => openTable(table));
    return row(name, table.kind, number(grouped(table.rows)), stateOf(table, metrics));
  }));
  Array.from(document.querySelectorAll('#tables button')).find((button) => button.textContent === focused)?.focus({preventScroll: true});
}

// `part` is `key` or `value`, and `size` is set if the member has left it out.
function cellOf(stored, part, size) {
  if (size !== undefined) return element('span', `${inBytes(size)}, too large for this page; use \`dump\``, 'note');
  if ('raw_' + part in stored) return element('span', 'not decoded; in base64: ' + stored['raw_' + part], 'text open');
  const shown = stored[part];
  return element('span', shown === undefined ? '' : typeof shown === 'string' ? shown : JSON.stringify(shown), 'text');
}

function rowOf(stored, table, now) {
  const value = cellOf(stored, 'value', stored.row_bytes);
  if (['timers', 'tasks'].includes(table.kind) && stored.value) {
    const left = parseFloat(stored.value) - parseFloat(now);
    value.append(element('span', left > 0 ? `  ${inSeconds(left)} after the last write` : '  due', 'note'));
  }
  return row(cellOf(stored, 'key', stored.key_bytes), value);
}

// Appends the next page of the listing.
async function showMoreRows() {
  const asked = listing;
  byId('more').hidden = true;
  try {
    const page = await fetchJson('/ui/rows?' + new URLSearchParams({table: asked.table.name, prefix: asked.prefix, from: asked.next}));
    if (asked !== listing) return;
    byId('rows').append(...page.rows.map((stored) => rowOf(stored, asked.table, page.now)));
    listing.next = page.next;
    byId('more').hidden = page.next === undefined;
    const rest = page.is_cut ? '; the following keys are too long for this page, so use `dump`' : page.next === undefined ? '' : ', and more';
    byId('found').textContent = counted(byId('rows').children.length, 'row') + rest;
  } catch (error) {
    if (asked !== listing) return;
    byId('found').textContent = error.name === 'TimeoutError' ? 'The request timed out.' : error.message;
    if (error.status === 401 || error.status === 403) byId('login').hidden = false;
  }
}

function listRows(table) {
  listing = {table, prefix: byId('search').elements.prefix.value, next: ''};
  byId('rows').replaceChildren();
  byId('found').textContent = '…';
  return showMoreRows();
}

async function openTable(table) {
  byId('rows-title').textContent = `Rows of ${table.name}`;
  byId('value-title').textContent = VALUE_TITLES[table.kind] ?? 'Value';
  byId('search').reset();
  byId('rows-section').hidden = false;
  await listRows(table);
  byId('rows-section').scrollIntoView({block: 'nearest'});
}
