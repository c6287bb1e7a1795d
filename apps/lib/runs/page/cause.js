// The cause section: the faults, log entries and client operations involved in a failure, each linked to the timeline.
//
// Every listed event has the fields at, turn, lane, text, and optionally until (its end), note and isViolation.
const hasCause = hasFailed && !isRecorded && !raw.member;
const listedMax = 5;  // per list; more would push the timeline off the first screen

function turnAt(at) {
  return moments.findLast((moment) => moment.at <= at)?.turn ?? 0;
}

// Everything that the simulator injected, in order of time.
function injectedFaults() {
  const prefix = (lane) => (lane < 0 ? "" : `${lanes[lane].name}: `);
  const all = faults.map((one) => ({ at: one.begin, until: one.end, lane: one.lanes[0], text: one.text }));
  for (const [at, lane, words] of raw.single_faults) all.push({ at, lane, text: prefix(lane) + words });
  // Without random rates, each "fault" event only repeats a scheduled or pinned fault.
  const hasRates = raw.schedule.rates.length > 0;
  for (const { at, turn, lane, kind, text: words } of events) {
    if (kind === "crashed") all.push({ at, turn, lane, text: prefix(lane) + words, isCrash: true });
    if (kind === "fault" && hasRates) all.push({ at, turn, lane, text: prefix(lane) + words.replaceAll("_", " "), isRandom: true });
  }
  return all.sort((one, other) => one.at - other.at || Boolean(other.isCrash) - Boolean(one.isCrash));
}

// Merges consecutive faults with the same time and text, such as the lost sectors of one power loss.
function mergeRepeats(all) {
  const merged = [];
  for (const one of all) {
    const same = merged.findLast((other) => other.at === one.at && other.text === one.text);
    if (same) same.note = `${same.count += 1} times`;
    else merged.push({ ...one, count: 1 });
  }
  return merged;
}

function operationEvent(one) {
  const role = one === guilty ? guiltyMark() : one === witness ? witnessMark : "";
  const response = one.endedAt === null ? "" : ` → ${one.answer}`;
  return {
    at: one.askedAt, turn: one.askedTurn, until: one.endedAt ?? endAt, lane: one.lane, text: `${lanes[one.lane].name}: ${one.what}${response}`,
    note: role || (one.endedAt === null ? "no response" : ""), isViolation: one === guilty,
  };
}

// The operations that the oracle named. In a small run, the latest other operations fill the list.
function involvedOperations() {
  const named = [witness, guilty].filter(Boolean);
  const others = areFew ? operations.filter((one) => !named.includes(one)).slice(named.length - listedMax) : [];
  return operations.filter((one) => named.includes(one) || others.includes(one)).map(operationEvent);
}

// Follows one entry through the logs: "appended by m1, m2; synced and committed by m1; lost by m2".
function entryHistory({ index, term }) {
  const by = { appended: new Set(), synced: new Set(), committed: new Set(), lost: new Set() };
  const holders = new Set();
  const drop = (lane) => holders.delete(lane) && by.lost.add(lane);
  for (const event of events) {
    const isEntry = event.index === index && event.term === term;
    if (event.kind === "appended" && isEntry) {
      holders.add(event.lane);
      by.appended.add(event.lane);
      by.lost.delete(event.lane);
    } else if (event.kind === "committed" && isEntry) {
      by.committed.add(event.lane);
    } else if (event.kind === "log_synced" && event.index >= index && holders.has(event.lane)) {
      by.synced.add(event.lane);
    } else if ((event.kind === "appended" && event.index <= index) || (event.kind === "recovered" && event.index < index)) {
      drop(event.lane);
    }
  }
  const names = (set) => [...set].sort((one, other) => one - other).map((lane) => lanes[lane].name).join(", ");
  const verbs = new Map();  // by list of members
  for (const [verb, set] of Object.entries(by)) {
    if (set.size > 0) verbs.set(names(set), [...verbs.get(names(set)) || [], verb]);
  }
  return [...verbs].map(([who, done]) => `${new Intl.ListFormat("en-GB").format(done)} by ${who}`).join("; ");
}

// The entries at the indexes that the oracle named. If it named none: the entries that were appended while a listed operation was in
// progress, or else the last entry of each log.
function involvedEntries(listedOperations) {
  const firstSeen = new Map();  // by index and term
  for (const event of events) {
    const key = `${event.index} ${event.term}`;
    if ((event.kind === "appended" || event.kind === "committed") && !firstSeen.has(key)) firstSeen.set(key, event);
  }
  const all = [...firstSeen.values()];
  const indexes = [raw.subject.index, ...[...raw.verdict.message.matchAll(/\b(?:entry|index) (\d+)\b/g)].map((found) => Number(found[1]))];
  const named = all.filter((entry) => indexes.includes(entry.index));
  const concurrent = all.filter((entry) => listedOperations.some((one) => one.at <= entry.at && entry.at <= one.until));
  const states = statesAt(endTurn);
  const last = all.filter((entry) => states.some((state) => state.last === entry.index && state.lastTerm === entry.term));
  const chosen = [named, concurrent, last].find((entries) => entries.length > 0) || [];
  const relation = chosen === last ? "last entry of a log; " : "";
  return chosen.slice(-listedMax).map((entry) => {
    const commit = events.find((event) => event.kind === "committed" && event.index === entry.index && event.term === entry.term);
    // A page with reduced detail lacks some of the entry's events, so its history would be wrong.
    const history = entry.at >= raw.detail_from ? entryHistory(entry) : "";
    return {
      at: entry.at, turn: entry.turn, until: commit?.at, lane: entry.lane, note: history && relation + history,
      text: `entry ${entry.index} (term ${entry.term})${commit?.text ? `: ${commit.text}` : ""}`, isViolation: chosen === named,
    };
  });
}

function causeOfFailure() {
  const listedOperations = involvedOperations();
  const entries = involvedEntries(listedOperations);
  const all = injectedFaults();
  // A shrunk trace has only faults that the failure needs. An unshrunk one has many, and most random ones are noise.
  const isSmall = all.length <= 4 * listedMax && !all.some((one) => one.isRandom);
  const deliberate = all.filter((one) => !one.isRandom);
  const candidates = mergeRepeats((deliberate.length > 0 && all.length > listedMax ? deliberate : all).slice(-4 * listedMax));
  const listedFaults = candidates.slice(-listedMax).map((one) => ({ ...one, turn: one.turn ?? turnAt(one.at) }));
  const relevant = [...entries, ...listedOperations, ...(isSmall || entries.length + listedOperations.length === 0 ? candidates : [])];
  return {
    faults: listedFaults, entries, operations: listedOperations, begin: Math.min(endAt, ...relevant.map((one) => one.at)),
    hasMoreFaults: listedFaults.reduce((sum, one) => sum + one.count, 0) < all.length,
  };
}

const cause = hasCause ? causeOfFailure() : { faults: [], entries: [], operations: [] };
// Numbered in order of time. The timeline shows the same numbers.
const causeEvents = [...cause.faults, ...cause.entries, ...cause.operations].sort((one, other) => one.at - other.at);
causeEvents.forEach((one, index) => { one.number = index + 1; });

// Shows the timeline from the first relevant event to the failure.
function showCause() {
  if (cause.begin === endAt) return showFailure();
  const length = Math.max(endAt - cause.begin, 1e6);
  show(endAt - length * 1.08, endAt + length * 0.06);
  setCursor(endAt, endTurn);
}

function causeItem(one) {
  const words = make("span", one.text.length > 160 ? `${one.text.slice(0, 150)} …` : one.text);
  if (one.note) words.append(make("small", one.note));
  const link = make("a", undefined, "event");
  link.href = "#timeline";
  link.append(make("span", String(one.number), "pin"), make("span", timeText(one.at, 1e6), "when"), words);
  link.addEventListener("click", (event) => {
    event.preventDefault();
    const length = Math.max((one.until ?? one.at) - one.at, 10e6);
    show(one.at - length * 0.3, one.at + length * 1.3);
    setCursor(one.at, one.turn);
    canvas.focus({ preventScroll: true });
    element("timeline").scrollIntoView({ block: "nearest" });
  });
  const item = make("li", undefined, one.isViolation ? "is-violation" : "");
  item.append(link);
  return item;
}

function fillCauseList(id, listed, whenEmpty) {
  element(id).append(...(listed.length > 0 ? listed.map(causeItem) : [make("li", whenEmpty, "note")]));
}

function addCauseLink(id, words, target) {
  const link = make("a", words);
  link.href = target;
  const item = make("li");
  item.append(link);
  element(id).append(item);
}

function fillCause() {
  if (!hasCause) return;
  element("cause").hidden = element("to-cause").hidden = false;
  fillCauseList("cause-faults", cause.faults, "No fault was injected before the failure.");
  fillCauseList("cause-entries", cause.entries, "No entry was appended before the failure.");
  fillCauseList("cause-operations", cause.operations,
    operations.length === 0 ? "No client sent a request before the failure." : "The oracle names no operation.");
  if (cause.hasMoreFaults) addCauseLink("cause-faults", "The run has more faults: see the fault schedule", "#schedule-title");
  if (cause.operations.length < operations.length) {
    addCauseLink("cause-operations", `See all ${counted(operations.length, "operation")}`, "#history-title");
  }
}
