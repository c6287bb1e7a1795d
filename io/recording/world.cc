#include "io/recording/world.h"

#include <optional>
#include <utility>
#include <variant>

#include "core/base/hash.h"
#include "core/base/overloaded.h"
#include "io/measure_list.h"

namespace io::recording::inline lockstep_internal {

namespace {

std::uint64_t name_of_draw(std::string_view purpose, std::initializer_list<std::uint64_t> identity) {
  std::uint64_t name = base::hash64(purpose);
  for (const std::uint64_t part : identity) name = base::mix64(name, part);
  return name;
}

std::uint64_t shortened(std::uint64_t hash) { return hash & 0x3fffU; }

}  // namespace

std::uint64_t Random::draw(std::string_view purpose, std::initializer_list<std::uint64_t> identity) {
  return context_.log.number({Entry::draw, 0, shortened(name_of_draw(purpose, identity))},
                             [&] { return context_.inner->random.draw(purpose, identity); });
}

// The placeholder is derived from the name of the draw, so that different secrets stay different.
std::uint64_t Random::draw_secret(std::string_view purpose, std::initializer_list<std::uint64_t> identity) {
  if (context_.redaction == nullptr) return draw(purpose, identity);
  const std::uint64_t name = name_of_draw(purpose, identity);
  static_cast<void>(context_.log.number({Entry::draw, 0, shortened(name)}, [name] { return name; }));
  context_.on_secret();
  return context_.inner->random.draw_secret(purpose, identity);
}

std::uint64_t Random::number(std::uint64_t found) {
  return context_.log.exchange({Entry::replay_hook}, [found] { return Response{found}; }).value_or(Response{found}).number;
}

std::string Random::text(std::string found) {
  const std::optional<Response> kept = context_.log.exchange({Entry::replay_hook, 1}, [&] { return Response{0, found}; });
  if (kept && context_.log.is_playing()) found = kept->bytes;
  return found;
}

void Observer::follow_level() {
  least_level_ = static_cast<io::Level>(context_.log.number({Entry::hears}, [&] {
    std::uint64_t least = 0;
    while (!context_.inner->observer.hears(static_cast<io::Level>(least))) ++least;
    return least;
  }));
}

void Observer::compare(const io::Event& event) { context_.log.record_call({Entry::event, 0, event.index()}); }

void Observer::on_event(const io::Event& event) {
  if (context_.is_complete) compare(event);
  if (context_.audience != nullptr) context_.audience->on_event(event);
}

void Observer::reached(base::Mark mark) {
  if (context_.audience != nullptr) context_.audience->reached(mark);
}

void Observer::log(io::Level level, std::string_view message, std::span<const io::LogField> fields) {
  std::uint64_t said = base::hash64(message);
  for (const io::LogField& field : fields) {
    said = base::hash64(field.key, said);
    said = std::visit(base::Overloaded{[&](std::string_view value) { return base::hash64(value, said); },
                                       [&](std::int64_t value) { return base::mix64(said, static_cast<std::uint64_t>(value)); },
                                       [&](bool value) { return base::mix64(said, value ? 1 : 0); }},
                      field.value);
  }
  if (context_.audience != nullptr) context_.audience->log(level, message, fields);  // first: a line that differs is worth reading
  context_.log.record_call({Entry::log_line, static_cast<std::uint64_t>(level), fields.size(), to_bytes(said)});
}

Recording::Recording(const io::World& inner, Sink& sink, const RecordingOptions& options)
    : log_(sink),
      context_{
          .log = log_, .inner = &inner, .audience = &inner.observer, .redaction = options.redaction, .is_complete = options.is_complete} {
  log_.strand().keeps_content = true;
  parts_.loop.begin();
  log_.record_call({Entry::settings, 0, context_.is_complete ? 1U : 0U});
  parts_.observer.follow_level();
}

void Recording::on_turn_over(base::Duration length) {
  log_.strand().buffer.add({Entry::turn_length, 0, 0, static_cast<std::uint64_t>(length.count())});
  parts_.observer.measures().add(Timed::turn, length);
}

Playback::Playback(Source& source, Driver& driver, const PlaybackOptions& options)
    : driver_(driver),
      log_(source, options.stacks),
      context_{.log = log_,
               .audience = options.audience,
               .files = options.files,
               .stacks = options.stacks,
               .traffic = options.traffic,
               .is_complete = options.files == nullptr} {
  log_.start_job = [this](std::uint64_t strand) { return parts_.workers.run(strand); };
  log_.on_over = [this] { driver_.on_over(log_.difference()); };
  if (step() && turn() == 0) log_.differ("the recording does not begin with a turn");
  log_.record_call({Entry::settings, 0, context_.is_complete ? 1U : 0U});
  parts_.observer.follow_level();
}

void Playback::play() {
  while (step()) {
  }
}

bool Playback::step() {
  const std::optional<Record> input = log_.next_input();
  if (!input) return false;
  parts_.loop.pay_up_to(input->asked);
  if (turn() > 0 && !perform(*input))
    log_.differ("the member does not expect the next recorded input: " + std::string(to_text(input->entry)));
  return true;
}

// Returns false if the member does not expect this input.
bool Playback::perform(const Record& input) {
  const Entry what = input.entry;
  if (what == Entry::turn) {
    parts_.loop.begin(input);
    driver_.on_turn(turn(), parts_.loop.now());
    return true;
  }
  if (what == Entry::turn_end) parts_.loop.end_turn();
  else if (what == Entry::turn_length) parts_.observer.measures().add(Timed::turn, base::Duration(input.number));
  else if (what == Entry::mark) driver_.on_mark(input.object, std::string(input.bytes));
  else if (what == Entry::timer) return parts_.clock.fire(input.object);
  else if (what == Entry::later_hook) return parts_.loop.run_later(input.object);
  else if (what == Entry::completed) return parts_.disk.complete(input);
  else if (what == Entry::accepted) return parts_.network.accept(input.object);
  else if (what == Entry::job_finished) return parts_.workers.finish(input.object, input.bytes);
  else return parts_.network.deliver_input(input);
  return true;
}

}  // namespace io::recording
