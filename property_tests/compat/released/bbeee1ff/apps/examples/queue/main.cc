// queued: one member of the job queue.
#include "apps/examples/queue/queue.h"

int main(int argc, char** argv) { return lockstep::serve<jobs::Queue>(argc, argv); }
