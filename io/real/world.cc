#include "io/real/world.h"

#include <utility>

#include "io/measure_list.h"
#include "io/real/signals.h"

namespace io::real::inline lockstep_internal {

namespace {

ObserverOptions with_writer(ObserverOptions options) {
  if (options.writer == nullptr) options.writer = descriptor_writer(options.descriptor);
  return options;
}

}  // namespace

RealWorld::RealWorld(const DataDirectory& directory, ObserverOptions options, const Guest* guest)
    : log_options_(with_writer(std::move(options))),
      fatal_log_(log_options_.writer, log_options_.format, log_options_.caller, guest != nullptr ? FatalLog::Scope::thread : FatalLog::Scope::process),
      loop_(clock_),
      disk_(loop_, directory),
      observer_(clock_, log_options_),
      network_(loop_, clock_, observer_, guest != nullptr ? soft_descriptor_limit() : raise_descriptor_limit()),
      workers_(loop_, guest),
      world_{clock_, loop_, disk_, network_, random_, workers_, observer_} {
  if (guest == nullptr) ignore_io_signals();
}

void RealWorld::run() {
  run([this](base::Duration length) { observer_.measures().add(Timed::turn, length); });
}

void RealWorld::run(const std::function<void(base::Duration)>& on_turn) {
  constexpr base::Duration kForEver{-1};
  while (!stopping_) {
    loop_.run_turn(kForEver);
    on_turn(loop_.last_length());
    tell_if_long(loop_.last_length(), loop_.budget(), observer_);
  }
}

void RealWorld::abandon() {
  disk_.abandon();
  workers_.abandon();
}

}  // namespace io::real
