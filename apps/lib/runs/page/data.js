// The story, as objects. Times are nanoseconds since the run began; turns count from 1.
const raw = JSON.parse(document.getElementById("story").textContent);
const text = (number) => raw.texts[number];

const lanes = raw.lanes.map(([name, isMember], index) => ({ name, isMember, index }));
const members = lanes.filter((lane) => lane.isMember);
const clients = lanes.filter((lane) => !lane.isMember);

const events = raw.events.map(([at, turn, lane, kind, term, index, other, words]) =>
  ({ at, turn, lane, kind: raw.kinds[kind], term, index, other, text: text(words) }));

const fates = ["under_way", "read", "lost"];
const messages = raw.messages.map(([from, to, kind, fate, sentAt, sentTurn, endedAt, endedTurn, term, words]) =>
  ({ from, to, kind: raw.message_kinds[kind], fate: fates[fate], sentAt, sentTurn, endedAt, endedTurn, term, text: text(words) }));

const faults = raw.faults.map(([begin, end, of, kind, words]) => ({ begin, end, lanes: of, kind, text: words }));

const ends = ["answered", "refused", "unknown"];
const operations = raw.operations.map(([client, number, what, askedAt, askedTurn, endedAt, endedTurn, end, answer, spokenTo]) =>
  ({ client, number, what: text(what), askedAt, askedTurn, endedAt: endedAt < 0 ? null : endedAt, endedTurn, end: endedAt < 0 ? "open" : ends[end],
    answer: text(answer), lane: members.length + client, spokenTo: spokenTo.map(([since, lane]) => ({ since, lane })) }));
operations.sort((one, other) => one.askedAt - other.askedAt || one.askedTurn - other.askedTurn);

const [endAt, endTurn] = raw.end;
// Of real members. Each of them counts its own turns, and commands take those numbers.
const isRecorded = raw.recordings.length > 0;
function turnText(turn) {
  if (!isRecorded || turn === 0) return `turn ${turn}`;
  const [lane, own] = raw.own_turns[turn - 1];
  return own === 0 ? "between turns" : `turn ${own} of ${lanes[lane].name}`;
}
const recordedLanes = new Set(events.map((event) => event.lane));
const hasRecording = (member) => !isRecorded || recordedLanes.has(member.index);
const hasFailed = raw.verdict.kind !== "pass";
const named = (name) => (name === null ? null : operations.find((one) => one.client === name[0] && one.number === name[1]) || null);
const guilty = named(raw.subject.operation);
const witness = named(raw.subject.witness);  // whose answer shows that the guilty one's is wrong

// Numbers of requests that no plan has are those that a client asked anew until it had an answer.
const operationName = (one) => `${lanes[one.lane].name}, ` + (one.number >= 1000000 ? `retry ${one.number - 1000000 + 1}` : `operation ${one.number}`);

// `23.456789 s`, with as many digits as a step of this many nanoseconds needs.
function timeText(at, step = 1000) {
  const digits = Math.min(9, Math.max(0, Math.ceil(9 - Math.log10(Math.max(1, step)))));
  return `${(at / 1e9).toFixed(digits)} s`;
}
function durationText(time) {
  if (time >= 1e9) return `${(time / 1e9).toFixed(3)} s`;
  if (time >= 1e6) return `${(time / 1e6).toFixed(1)} ms`;
  return `${Math.round(time / 1e3)} µs`;
}

// What an event says, for somebody who has not seen one.
function eventWords(event) {
  const other = event.other < 0 ? "an unknown member" : lanes[event.other].name;
  const entry = event.term ? `${event.index} (term ${event.term})` : `${event.index}`;
  switch (event.kind) {
    case "started": return isRecorded || event.text === "1" ? "starts" : `restarts (incarnation ${event.text})`;
    case "ready": return "is ready to serve clients";
    case "crashed": return event.text;
    case "stopped": return `stops with an error: ${event.text}`;
    case "retired": return "exits because it was removed from the cluster";
    case "wiped": return "gets an empty disk, to be reused for a new member";
    case "recovered": return event.index ? `finishes recovery; its last log entry is ${entry}` : "finishes recovery with an empty log";
    case "part":
      if (event.text === "leader") return `becomes leader in term ${event.term}`;
      if (event.text === "candidate") return `becomes a candidate in term ${event.term}`;
      return event.other < 0 ? `is a follower without a known leader in term ${event.term}` : `follows ${other} in term ${event.term}`;
    case "group": return `has the cluster configuration ${event.text}`;
    case "vote": return event.other < 0 ? `term ${event.term}, without a vote: ${event.text}` : `vote for ${other} in term ${event.term}: ${event.text}`;
    case "appended": return `appends entry ${entry} to its log in memory`;
    case "written": return `writes its WAL up to entry ${entry}`;
    case "log_synced": return `has synced its WAL up to index ${event.index}`;
    case "committed": return `commits entry ${entry}${event.text ? `: ${event.text}` : ""}`;
    case "applied": return `applies index ${event.index}` + (event.text ? `: ${event.text}` : "");
    case "store_durable": return `has synced its store up to index ${event.index}`;
    case "log_truncated": return `compacts its log through index ${event.index}`;
    case "log_replaced": return `replaces its log with a snapshot up to entry ${entry}`;
    case "installed": return `installs a snapshot up to entry ${entry}` + (event.text ? `: ${event.text}` : "");
    case "snapshot_begun": return `starts sending a snapshot up to entry ${entry} to ${other}`;
    case "snapshot_ended": return `snapshot transfer to ${other}: ${event.text}`;
    case "rare_branch": return `reaches the coverage probe ${event.text}${raw.marks[event.text] ? ` (${raw.marks[event.text]})` : ""}`;
    case "fault": return `is hit by a fault: ${event.text.replaceAll("_", " ")}`;
    case "log_line": return `logs: ${event.text}`;
    default: return event.kind;
  }
}
function messageWords(message) {
  const how = message.fate === "lost" ? " (lost)" : message.fate === "under_way" ? " (still in flight)" : "";
  return `${lanes[message.from].name} to ${lanes[message.to].name}${message.term ? `, term ${message.term}` : ""}: ${message.text}${how}`;
}

// To whom its client spoke while it waited: `m2, m1 from 3.201 s`.
function spokenToWords(operation) {
  const shownMax = 4;
  const all = operation.spokenTo, left = Math.max(0, all.length - shownMax);
  const words = all.slice(left).map((one, index) => (index + left === 0 ? lanes[one.lane].name : `${lanes[one.lane].name} from ${timeText(one.since, 1e6)}`));
  return (left > 0 ? `${left} earlier; ` : "") + words.join(", ");
}

// A heartbeat says what is committed. One in whose turn its reader called something committed is why it did.
const commits = new Map(events.filter((event) => event.kind === "committed").map((event) => [`${event.lane} ${event.turn}`, event.index]));
for (const message of messages) {
  if (message.kind === "heartbeat" && message.fate === "read") message.commits = commits.get(`${message.to} ${message.endedTurn}`) || 0;
}

// Everything that a cursor can stop at, by turn, and within a turn from what was read to what was sent.
const moments = [];
for (const event of events) moments.push({ at: event.at, turn: event.turn, rank: 1, lane: event.lane, what: eventWords(event), kind: event.kind, event });
for (const message of messages) {
  moments.push({ at: message.sentAt, turn: message.sentTurn, rank: 4, lane: message.from, what: `sends to ${lanes[message.to].name}: ${message.text}`, kind: message.kind, message });
  if (message.fate === "read") {
    moments.push({ at: message.endedAt, turn: message.endedTurn, rank: 0, lane: message.to, what: `receives from ${lanes[message.from].name}: ${message.text}`, kind: message.kind, message });
  }
}
for (const one of operations) {
  moments.push({ at: one.askedAt, turn: one.askedTurn, rank: 3, lane: one.lane, what: `request: ${one.what}`, kind: "asked", operation: one });
  if (one.endedAt !== null) moments.push({ at: one.endedAt, turn: one.endedTurn, rank: 2, lane: one.lane, what: `response: ${one.answer}`, kind: "ended", operation: one });
}
moments.sort((one, other) => one.turn - other.turn || one.rank - other.rank || one.at - other.at);
