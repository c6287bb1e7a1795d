// API calls and formatting. Keys, values and names are untrusted, so element() sets them as text and never as HTML.
'use strict';

const REFRESH_INTERVAL_MS = 5000;

let token = '';  // the auth token; kept only in memory, until the page is closed

class ApiError extends Error {
  constructor(message, status = 0) {
    super(message);
    this.status = status;  // of the HTTP response
  }
}

// Calls the JSON gateway. `at` is the client URL of another member, or empty for this member.
async function callApi(path, request = {}, at = '', timeoutMs = 5000) {
  const headers = token ? {Authorization: token} : {};
  const response = await fetch(at + '/v3/' + path,
      {method: 'POST', headers, body: JSON.stringify(request), signal: AbortSignal.timeout(timeoutMs)});
  const body = await response.json();
  if (!response.ok) throw new ApiError(body.message || response.statusText, response.status);
  return body;
}

// Fetches a JSON endpoint of this member under /ui/.
async function fetchJson(path, timeoutMs = 5000) {
  const response = await fetch(path, {headers: token ? {Authorization: token} : {}, signal: AbortSignal.timeout(timeoutMs)});
  const body = await response.json();
  if (!response.ok) throw new ApiError(body.message || response.statusText, response.status);
  return body;
}

function element(name, text = '', className = '') {
  const made = document.createElement(name);
  if (text !== '') made.textContent = text;
  if (className) made.className = className;
  return made;
}
function row(...cells) {
  const made = element('tr');
  for (const cell of cells) {
    const place = element('td');
    place.append(cell);
    if (cell instanceof HTMLElement && cell.classList.contains('number')) place.className = 'number';
    made.append(place);
  }
  return made;
}
const byId = (id) => document.getElementById(id);

function inBytes(count) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  let value = Number(count);
  while (value >= 1024 && unit + 1 < units.length) {
    value /= 1024;
    ++unit;
  }
  return (value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)) + ' ' + units[unit];
}
function inSeconds(seconds) {
  if (seconds < 0.001) return (seconds * 1e6).toFixed(0) + ' µs';
  if (seconds < 1) return (seconds * 1e3).toFixed(seconds < 0.01 ? 1 : 0) + ' ms';
  return seconds.toFixed(1) + ' s';
}
const percent = (part, whole) => `${Math.round(100 * part / whole)} %`;
function grouped(number) { return Math.round(number).toLocaleString('en'); }
function inFew(number) { return number > 0 && number < 10 ? number.toFixed(1) : grouped(number); }
function counted(number, one) { return number === 1 ? `1 ${one}` : `${grouped(number)} ${one}s`; }
function ago(milliseconds) {
  const seconds = Math.round(milliseconds / 1000);
  if (seconds < 2) return 'now';
  return seconds < 100 ? `${seconds} s ago` : `${Math.round(seconds / 60)} min ago`;
}
