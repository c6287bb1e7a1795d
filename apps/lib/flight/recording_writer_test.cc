#include "apps/lib/flight/recording_writer.h"

#include <doctest/doctest.h>
#include <fcntl.h>

#include <array>
#include <string>
#include <thread>

#include "io/real/test_directory.h"
#include "io/real/whole_file.h"

namespace flight {
namespace {

struct RecordingOnDisk {
  Descriptor open(const char* name) const { return open_file(scratch.path() + name, O_RDWR | O_CREAT).value(); }
  RecordingWriter writer(std::uint64_t free_bytes_min = 0) {
    return {open(kTapeFile), open(kEndFile), {scratch.path(), UINT64_MAX, [this] { ++discard_count; }, UINT64_MAX, free_bytes_min}};
  }
  std::string end() const { return io::real::read_file(scratch.path() + kEndFile).value(); }

  io::real::TestDirectory scratch;
  int discard_count = 0;
};

// Some are longer than a block.
std::string records_of(std::size_t number) { return std::to_string(number) + std::string(number % 100 == 0 ? 300'000 : number, '.'); }

}  // namespace

TEST_CASE_FIXTURE(RecordingOnDisk, "chunks from several threads are read back complete and in order, and none is accepted after the end") {
  {
    RecordingWriter tape = writer();
    const auto write = [&tape](std::uint64_t strand) {
      for (std::size_t number = 0; number < 500; ++number) tape.append({strand, records_of(number)});
    };
    std::thread job(write, 1);
    write(0);
    job.join();
    tape.end({EndKind::failed, "why"});
    tape.end({EndKind::stopped, ""});
    CHECK_FALSE(tape.append({0, "too late"}));
  }
  RecordingReader reader(open(kTapeFile), size_of(open(kTapeFile).get()));
  std::array<std::size_t, 2> counts{};
  while (const std::optional<io::recording::Chunk> chunk = reader.next())
    REQUIRE((chunk->records == records_of(counts.at(chunk->strand)++)));
  CHECK((counts[0] == 500 && counts[1] == 500 && reader.damage().empty()));
  CHECK_EQ(end(), "failed why\n");
}

TEST_CASE_FIXTURE(RecordingOnDisk, "a recording is discarded when its disk is nearly full, even after it has ended") {
  writer(UINT64_MAX).give_up("it is at its bound");
  CHECK_EQ(discard_count, 1);
  CHECK_EQ(end(), "discarded its disk is nearly full\n");
}

}  // namespace flight
