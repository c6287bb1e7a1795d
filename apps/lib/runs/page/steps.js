// The events leading to the failure: those that concern the entry, term or response that the oracle reported.
const stepsMax = 60;
const areFew = operations.length <= 20;  // with so few operations, any of them may matter

// The first and last index that an append carries. These two functions parse the text from sim/report/words.cc.
function appendedRange(message) {
  const found = /^append entr(?:y|ies) (\d+)(?: to (\d+))? after/.exec(message.text);
  return found ? [Number(found[1]), Number(found[2] || found[1])] : null;
}
function acknowledgedBy(message) {
  const found = /^append accepted; log durable up to (\d+)/.exec(message.text);
  return found ? Number(found[1]) : 0;
}

const lifecycleKinds = ["started", "ready", "crashed", "stopped", "retired", "wiped", "recovered", "log_replaced", "installed"];
const isElection = (event) => event.kind === "part" && event.text === "leader";

// How each member appends, syncs, acknowledges and commits the entry.
function stepsOfEntry(index) {
  const seen = new Set();
  const isFirst = (name) => !seen.has(name) && Boolean(seen.add(name));
  let begun = false;
  return moments.filter(({ event, message, lane, rank }) => {
    if (event && event.kind === "appended" && event.index === index) {
      begun = true;
      seen.delete(`synced ${lane}`);
      seen.delete(`acknowledged ${lane}`);
      return true;
    }
    if (!begun) return false;
    if (event) {
      if (event.kind === "log_synced") return event.index >= index && isFirst(`synced ${lane}`);
      if (event.kind === "committed" || event.kind === "applied") return event.index === index;
      const isOfDisk = event.kind === "fault" && event.text.startsWith("disk_");
      return isOfDisk || isElection(event) || event.kind === "rare_branch" || lifecycleKinds.includes(event.kind);
    }
    if (!message) return false;
    if (message.kind === "append") {
      const range = appendedRange(message);
      return range !== null && range[0] <= index && index <= range[1];
    }
    if (message.kind === "reply") return acknowledgedBy(message) >= index && (rank === 0 || isFirst(`acknowledged ${lane}`));
    return message.commits === index && rank === 0;
  });
}

// The vote requests and votes of one term.
function stepsOfTerm(term) {
  const isOfIt = ({ event, message }) => (event || message || {}).term === term;
  const begin = moments.find(isOfIt);
  return moments.filter(({ event, message, turn }) => {
    if (message) return message.kind === "vote" && message.term === term;
    if (!event) return false;
    if (event.kind === "vote" || event.kind === "part") return event.term === term;
    return lifecycleKinds.includes(event.kind) && turn >= begin.turn;
  });
}

// The operation and the one that it contradicts, the members that served them, and the elections.
function stepsOfResponse(operation, other) {
  const both = [operation, other].filter(Boolean);
  const begin = Math.min(...both.map((one) => one.askedTurn));
  const isOpen = (one, turn) => one.askedTurn <= turn && (one.endedAt === null || turn <= one.endedTurn);
  const of = new Set(both.flatMap((one) => [one.lane, ...one.spokenTo.map(({ lane }) => lane)]));
  return moments.filter((moment) => {
    const { event, message, turn, lane } = moment;
    if (moment.operation) return both.includes(moment.operation) || areFew;
    if (event && (isElection(event) || lifecycleKinds.includes(event.kind))) return event.kind !== "ready";
    if (turn < begin) return false;
    if (event) return of.has(lane) && (event.kind === "applied" || event.kind === "rare_branch");
    if (!message || !of.has(message.from) || !of.has(message.to)) return false;
    const client = Math.max(message.from, message.to);
    if (client >= members.length) return both.some((one) => one.lane === client && isOpen(one, turn));
    return (message.kind === "read" || message.kind === "heartbeat") && isOpen(operation, turn);
  });
}

// The fallback when the oracle names no entry, operation or member.
const stepsOfRun = () => moments.filter(({ event, operation }) => (operation && areFew) || (event && (event.kind === "rare_branch" || isElection(event) || lifecycleKinds.includes(event.kind))));

// For a failure in one member's state: its lifecycle, log lines and faults.
const stepsOfMember = (of) => moments.filter(({ event, lane }) => event && lane === of && [...lifecycleKinds, "rare_branch", "fault", "log_line", "log_truncated"].includes(event.kind));

// The log index that the oracle reported, either explicitly or in its message.
const indexOfFinding = () => raw.subject.index || Number((/\b(?:entry|index) (\d+)\b/.exec(raw.verdict.message) || [])[1] || 0);

function stepsToFailure() {
  if (!hasFailed) return [];
  const index = indexOfFinding();
  const elected = events.find((event) => event.turn === endTurn && isElection(event));
  if (elected && !index) return stepsOfTerm(elected.term);
  if (guilty && !raw.subject.index) return stepsOfResponse(guilty, witness);
  if (index) return stepsOfEntry(index);
  return raw.subject.lane >= 0 ? stepsOfMember(raw.subject.lane) : stepsOfRun();
}

// Explains a response from a member that had missed the election of a newer leader.
function staleLeaderWords() {
  if (!guilty || guilty.endedAt === null || guilty.spokenTo.length === 0) return "";
  const asked = guilty.spokenTo[guilty.spokenTo.length - 1].lane;
  const state = statesAt(guilty.endedTurn)[asked];
  const newer = events.filter((event) => isElection(event) && event.turn <= guilty.endedTurn && event.term > state.term).pop();
  if (!newer) return "";
  const hasAsked = messages.some((one) => one.from === asked && one.to < members.length && one.sentTurn >= guilty.askedTurn && one.sentTurn <= guilty.endedTurn);
  return `${lanes[asked].name}, which responded, was ${state.part} in term ${state.term}; ${lanes[newer.lane].name} had already been elected in term ${newer.term}. ` +
    (hasAsked ? "" : `${lanes[asked].name} contacted no other member before it responded.`);
}

// Flags a message that acknowledges data that its sender has not synced. A correct build sends no such message.
function remarkOn({ message, rank }) {
  if (!message || rank === 0) return "";
  const state = () => statesAt(message.sentTurn)[message.from];
  const index = message.kind === "reply" ? acknowledgedBy(message) : 0;
  if (index > 0 && state().durable < index && state().last >= index) return state().durable > 0 ? `But its WAL is synced only up to ${state().durable}` : "But its WAL has no synced entry yet";
  if (!message.text.startsWith("vote granted")) return "";
  return state().voteTerm === message.term && !state().isVoteDurable ? "But the vote is not synced to disk yet" : "";
}
function stepItem(moment) {
  const item = momentItem(moment);
  const remark = remarkOn(moment);
  if (remark) item.lastChild.append(" ", make("span", remark, "mark"));
  return item;
}

// Lists a message once if it arrived soon after it was sent.
function folded(steps) {
  const soon = 20e6;
  return steps.filter(({ message, rank }) => !message || rank !== 0 || message.endedAt - message.sentAt > soon || !steps.some((one) => one.message === message && one.rank !== 0));
}

// Shortens a long list to the last steps and the rare ones.
function chosen(steps) {
  const isRare = ({ event, operation }) => Boolean(operation) || (event && (event.kind === "rare_branch" || event.kind === "fault" || lifecycleKinds.includes(event.kind)));
  const kept = new Set([...steps.filter(isRare).slice(-stepsMax / 2), ...steps.slice(-stepsMax / 2)]);
  return steps.filter((step) => kept.has(step));
}

function fillSteps() {
  const all = folded(stepsToFailure());
  const steps = all.length > stepsMax ? chosen(all) : all;
  element("steps-section").hidden = steps.length === 0;
  element("steps-note").textContent = steps.length < all.length ? `Showing ${steps.length} of ${all.length} events: the last and the rare ones.` : "";
  element("steps").replaceChildren(...steps.map(stepItem));
}
