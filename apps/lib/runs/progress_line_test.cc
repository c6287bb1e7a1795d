#include "apps/lib/runs/progress_line.h"

#include <doctest/doctest.h>

namespace runs {

TEST_CASE("the progress text shows the total and the remaining time") {
  CHECK_EQ(progress_text("filling", 0, 5000, "keys", 0), "filling: 0 of 5000 keys (0 %)");
  CHECK_EQ(progress_text("filling", 1250, 5000, "keys", 0.5), "filling: 1250 of 5000 keys (25 %)");
  CHECK_EQ(progress_text("filling", 1250, 5000, "keys", 10), "filling: 1250 of 5000 keys (25 %), 30 s left");
  CHECK_EQ(progress_text("filling", 100, 5000, "keys", 10), "filling: 100 of 5000 keys (2 %), 8 min left");
  CHECK_EQ(progress_text("filling", 1, 5000, "keys", 10), "filling: 1 of 5000 keys (0 %), 13 h left");
  CHECK_EQ(progress_text("filling", 5000, 5000, "keys", 40), "filling: 5000 of 5000 keys (100 %)");
  CHECK_EQ(progress_text("saving", 12, 0, "MB", 40), "saving: 12 MB");
}

TEST_CASE("a disabled progress line shows nothing") { CHECK_FALSE(ProgressLine("filling", "keys", false).is_shown()); }

}  // namespace runs
