// io/workers.h: work off the loop.
//
// A job owns everything it touches from submit() until finished() is called. In io/real it runs on
// another thread; in io/sim it runs in one go, each of its disk calls at an instant of its own within the
// job's simulated duration, so that a crash can fall between any two of them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace io::inline lockstep_internal {

class ResultVisitor;  // results.h

class Job {
 public:
  virtual void run() = 0;       // off the loop; may block; must not touch the world except Disk and Random
  virtual void finished() = 0;  // on the loop, on a later turn than submit()
  // What run() has found out and the loop goes by: sizes, errors, whether everything was covered. Only a world that records or plays a tape
  // asks, on the loop, right before finished().
  virtual void visit_results(ResultVisitor& /*visitor*/) {}

 protected:
  ~Job() = default;  // owned by whoever submitted it, and outlives finished()
};

// Jobs of one queue run one after another, in order of submission; jobs of different queues may overlap.
class WorkQueue {
 public:
  // Requires: nothing submitted is unfinished, unless the member crashed.
  virtual ~WorkQueue() = default;
  virtual void submit(Job& job) = 0;
};

// A running function that talks to another system (Workers::call). Destroying this abandons the call at once: the function may run on, and
// its result is dropped.
class ExternalCall {
 public:
  virtual ~ExternalCall() = default;
};

class ExternalCallListener {
 public:
  // Called on the loop, on a later turn than Workers::call(). It may destroy the call.
  virtual void on_returned(std::string result) = 0;

 protected:
  ~ExternalCallListener() = default;
};

class Workers {
 public:
  virtual ~Workers() = default;
  // `owner` is a name for logs and, in io/sim, part of the identity of the decisions made about its jobs;
  // it is unique within the member.
  virtual std::unique_ptr<WorkQueue> open_queue(std::string_view owner) = 0;
  // Runs `function` on a thread that does nothing else meanwhile. Unlike a job it may never return, and it may outlive the world, so it must own all that it
  // uses. Its result is an input of the member: a recording stores it, and a replay does not run the function. Returns null if the system
  // has no thread to give.
  virtual std::unique_ptr<ExternalCall> call(std::function<std::string()> function, ExternalCallListener& listener) = 0;
};

}  // namespace io
