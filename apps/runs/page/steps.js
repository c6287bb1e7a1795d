// The way to the failure: of all that happened, what concerns the entry, the term or the answer that it is about.
const stepsMax = 60;
const areFew = operations.length <= 20;  // any of them may matter

// From which entry to which an append brings them, as sim/report/words.cc says it.
function broughtBy(message) {
  const found = /^entr(?:y|ies) (\d+)(?: to (\d+))?, behind/.exec(message.text);
  return found ? [Number(found[1]), Number(found[2] || found[1])] : null;
}
function acknowledgedBy(message) {
  const found = /^my disk has everything up to (\d+)/.exec(message.text);
  return found ? Number(found[1]) : 0;
}

const ofProcesses = ["started", "ready", "crashed", "stopped", "retired", "wiped", "recovered", "log_replaced", "installed"];
const isPartOf = (event) => event.kind === "part" && event.text === "leader";

// Where each member has the entry, who says so, and who calls it committed.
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
      return isOfDisk || isPartOf(event) || event.kind === "rare_branch" || ofProcesses.includes(event.kind);
    }
    if (!message) return false;
    if (message.kind === "append") {
      const range = broughtBy(message);
      return range !== null && range[0] <= index && index <= range[1];
    }
    if (message.kind === "reply") return acknowledgedBy(message) >= index && (rank === 0 || isFirst(`acknowledged ${lane}`));
    return message.commits === index && rank === 0;
  });
}

// Who asked for votes, who gave his and when that was on his disk.
function stepsOfTerm(term) {
  const isOfIt = ({ event, message }) => (event || message || {}).term === term;
  const begin = moments.find(isOfIt);
  return moments.filter(({ event, message, turn }) => {
    if (message) return message.kind === "vote" && message.term === term;
    if (!event) return false;
    if (event.kind === "vote" || event.kind === "part") return event.term === term;
    return ofProcesses.includes(event.kind) && turn >= begin.turn;
  });
}

// The question, whoever was asked, and who led meanwhile; likewise of the answer that it contradicts.
function stepsOfAnswer(operation, other) {
  const both = [operation, other].filter(Boolean);
  const begin = Math.min(...both.map((one) => one.askedTurn));
  const isOpen = (one, turn) => one.askedTurn <= turn && (one.endedAt === null || turn <= one.endedTurn);
  const of = new Set(both.flatMap((one) => [one.lane, ...one.spokenTo.map(({ lane }) => lane)]));
  return moments.filter((moment) => {
    const { event, message, turn, lane } = moment;
    if (moment.operation) return both.includes(moment.operation) || areFew;
    if (event && (isPartOf(event) || ofProcesses.includes(event.kind))) return event.kind !== "ready";
    if (turn < begin) return false;
    if (event) return of.has(lane) && (event.kind === "applied" || event.kind === "rare_branch");
    if (!message || !of.has(message.from) || !of.has(message.to)) return false;
    const client = Math.max(message.from, message.to);
    if (client >= members.length) return both.some((one) => one.lane === client && isOpen(one, turn));
    return (message.kind === "read" || message.kind === "heartbeat") && isOpen(operation, turn);
  });
}

// When nobody knows what it is about.
const stepsOfRun = () => moments.filter(({ event, operation }) => (operation && areFew) || (event && (event.kind === "rare_branch" || isPartOf(event) || ofProcesses.includes(event.kind))));

// Of a member's own state: what it says of itself, and what it met.
const stepsOfMember = (of) => moments.filter(({ event, lane }) => event && lane === of && [...ofProcesses, "rare_branch", "fault", "log_line", "log_truncated"].includes(event.kind));

// The finding names the entry, or whoever made it knew it.
const indexOfFinding = () => raw.subject.index || Number((/\b(?:entry|index) (\d+)\b/.exec(raw.verdict.message) || [])[1] || 0);

function stepsToFailure() {
  if (!hasFailed) return [];
  const index = indexOfFinding();
  const elected = events.find((event) => event.turn === endTurn && isPartOf(event));
  if (elected && !index) return stepsOfTerm(elected.term);
  if (guilty && !raw.subject.index) return stepsOfAnswer(guilty, witness);
  if (index) return stepsOfEntry(index);
  return raw.subject.lane >= 0 ? stepsOfMember(raw.subject.lane) : stepsOfRun();
}

// Of whoever answered: another had been elected by then.
function staleLeaderWords() {
  if (!guilty || guilty.endedAt === null || guilty.spokenTo.length === 0) return "";
  const asked = guilty.spokenTo[guilty.spokenTo.length - 1].lane;
  const state = statesAt(guilty.endedTurn)[asked];
  const newer = events.filter((event) => isPartOf(event) && event.turn <= guilty.endedTurn && event.term > state.term).pop();
  if (!newer) return "";
  const hasAsked = messages.some((one) => one.from === asked && one.to < members.length && one.sentTurn >= guilty.askedTurn && one.sentTurn <= guilty.endedTurn);
  return `${lanes[asked].name}, which answered, was ${state.part} in term ${state.term}; ${lanes[newer.lane].name} had been elected in term ${newer.term} by then. ` +
    (hasAsked ? "" : `${lanes[asked].name} asked no other member before it answered.`);
}

// What a member promises of its disk, when the disk does not have it: of a run without a mistake there is none.
function remarkOn({ message, rank }) {
  if (!message || rank === 0) return "";
  const state = () => statesAt(message.sentTurn)[message.from];
  const index = message.kind === "reply" ? acknowledgedBy(message) : 0;
  if (index > 0 && state().durable < index && state().last >= index) return state().durable > 0 ? `But its disk has only what comes up to ${state().durable}` : "But its disk has nothing yet";
  if (!message.text.startsWith("you have my vote")) return "";
  return state().voteTerm === message.term && !state().isVoteDurable ? "But its disk does not have that vote yet" : "";
}
function stepItem(moment) {
  const item = momentItem(moment);
  const remark = remarkOn(moment);
  if (remark) item.lastChild.append(" ", make("span", remark, "mark"));
  return item;
}

// What was read as soon as it was sent is one step.
function folded(steps) {
  const soon = 20e6;
  return steps.filter(({ message, rank }) => !message || rank !== 0 || message.endedAt - message.sentAt > soon || !steps.some((one) => one.message === message && one.rank !== 0));
}

// Of too many the last ones, and what is rare.
function chosen(steps) {
  const isRare = ({ event, operation }) => Boolean(operation) || (event && (event.kind === "rare_branch" || event.kind === "fault" || ofProcesses.includes(event.kind)));
  const kept = new Set([...steps.filter(isRare).slice(-stepsMax / 2), ...steps.slice(-stepsMax / 2)]);
  return steps.filter((step) => kept.has(step));
}

function fillSteps() {
  const all = folded(stepsToFailure());
  const steps = all.length > stepsMax ? chosen(all) : all;
  element("steps-section").hidden = steps.length === 0;
  element("steps-note").textContent = [staleLeaderWords(), steps.length < all.length ? `${steps.length} of ${all.length} steps: the last ones, and what is rare.` : ""].filter(Boolean).join(" ");
  element("steps").replaceChildren(...steps.map(stepItem));
}
