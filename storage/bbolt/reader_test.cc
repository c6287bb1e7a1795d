#include "storage/bbolt/reader.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "storage/bbolt/test_file.h"

namespace {

using bbolt::testing::Shape;
using bbolt::testing::TestFile;
using Contents = std::map<std::string, TestFile::Records>;

// Reads everything, and checks that no page belongs to two trees.
base::Result<Contents> read_all(bbolt::Source& source) {
  const base::Result<bbolt::Reader> reader = bbolt::Reader::open(source);
  if (!reader) return base::fail(reader.error());
  Contents contents;
  bbolt::PageSet reached = reader->no_pages();
  bbolt::Cursor buckets = reader->buckets(&reached);
  for (;;) {
    const base::Result<std::optional<bbolt::Element>> bucket = buckets.next();
    if (!bucket) return base::fail(bucket.error());
    if (!*bucket) break;
    if (!(*bucket)->is_bucket) return base::fail(base::Code::damaged, "a record stands outside of all buckets");
    TestFile::Records& records = contents[std::string((*bucket)->key)];
    base::Result<bbolt::Cursor> cursor = reader->records(**bucket, &reached);
    if (!cursor) return base::fail(cursor.error());
    for (;;) {
      const base::Result<std::optional<bbolt::Element>> record = cursor->next();
      if (!record) return base::fail(record.error());
      if (!*record) break;
      if ((*record)->is_bucket) return base::fail(base::Code::damaged, "a bucket stands in another one");
      records.emplace((*record)->key, (*record)->value);
    }
  }
  if (base::Status free = reader->check_free_pages(reached); !free) return base::fail(free.error());
  return contents;
}

base::Result<Contents> read_all(const std::string& bytes) {
  bbolt::MemorySource source(bytes);
  return read_all(source);
}

TestFile sample(Shape shape) {
  TestFile file(shape);
  for (int i = 0; i < 100; ++i) file["many"]["key" + std::to_string(1000 + i)] = std::string(static_cast<std::size_t>(i), 'v');
  file["large"]["a"] = std::string(3 * shape.page_bytes, 'x');
  file["large"]["b"] = "behind it";
  file["small"]["only"] = "";
  file["empty"];
  return file;
}

std::uint64_t number_at(const std::string& bytes, std::size_t place) {
  std::uint64_t value = 0;
  for (std::size_t i = 8; i > 0; --i) value = value << 8U | static_cast<unsigned char>(bytes[place + i - 1]);
  return value;
}

}  // namespace

TEST_SUITE("bbolt reader") {
  TEST_CASE("all that is stored is read, whatever the shape of the file") {
    for (const std::size_t page_bytes : {512U, 4096U, 16384U, 65536U}) {
      for (const bool is_inline : {false, true}) {
        for (const bool has_freelist : {false, true}) {
          CAPTURE(page_bytes);
          CAPTURE(is_inline);
          CAPTURE(has_freelist);
          const Shape shape{page_bytes, 4, 3, is_inline, has_freelist};
          const base::Result<Contents> contents = read_all(sample(shape).bytes());
          REQUIRE_MESSAGE(contents.has_value(), contents.error().detail);
          CHECK(contents->size() == 4);
          CHECK(contents->at("many").size() == 100);
          CHECK(contents->at("many").at("key1099") == std::string(99, 'v'));
          CHECK(contents->at("large").at("a") == std::string(3 * page_bytes, 'x'));
          CHECK(contents->at("large").at("b") == "behind it");
          CHECK(contents->at("small").at("only").empty());
          CHECK(contents->at("empty").empty());
        }
      }
    }
  }

  TEST_CASE("one damaged meta is harmless, and two are not") {
    for (const std::size_t page_bytes : {512U, 4096U, 65536U}) {
      CAPTURE(page_bytes);
      std::string bytes = sample({page_bytes}).bytes();
      for (const std::size_t page : {0U, 1U}) {
        CAPTURE(page);
        std::string changed = bytes;
        changed[page * page_bytes + 40] ^= 1;
        CHECK(read_all(changed).has_value());
      }
      bytes[40] ^= 1;
      bytes[page_bytes + 40] ^= 1;
      const base::Result<Contents> contents = read_all(bytes);
      REQUIRE_FALSE(contents.has_value());
      CHECK(contents.error().code == base::Code::invalid);
    }
  }

  TEST_CASE("the meta of the later transaction counts") {
    std::string bytes = sample({}).bytes();
    bbolt::Meta later;
    later.root = 1'000'000;  // out of range
    later.page_count = bytes.size() / bbolt::kPageBytes;
    later.transaction = 100;
    std::string meta;
    bbolt::append(meta, later);
    bytes.replace(bbolt::kPageBytes + bbolt::kHeaderBytes, meta.size(), meta);
    CHECK_FALSE(read_all(bytes).has_value());
  }

  TEST_CASE("a bucket is found by its name") {
    bbolt::MemorySource source(sample({}).bytes());
    const base::Result<bbolt::Reader> reader = bbolt::Reader::open(source);
    REQUIRE(reader.has_value());
    base::Result<std::optional<bbolt::Cursor>> small = reader->find("small");
    REQUIRE(small.has_value());
    REQUIRE(small->has_value());
    CHECK((**small).next()->value().key == "only");
    CHECK_FALSE((**small).next()->has_value());
    CHECK_FALSE(reader->find("smaller")->has_value());
    CHECK_FALSE(reader->find("a")->has_value());
  }

  TEST_CASE("a truncated file is refused") {
    const std::string whole = sample({}).bytes();
    for (std::size_t size = 0; size < whole.size(); size += 512) {
      CAPTURE(size);
      const base::Result<Contents> contents = read_all(whole.substr(0, size));
      REQUIRE_FALSE(contents.has_value());
      CHECK_FALSE(contents.error().detail.empty());
    }
    CHECK_MESSAGE(read_all(whole + std::string(32, 'c')).has_value(), "what stands behind the pages is not the file's");
  }

  TEST_CASE("a cycle of pages is detected") {
    std::string bytes = sample({}).bytes();
    // Every child of a branch becomes the branch itself.
    for (std::size_t page = 2; page < bytes.size() / bbolt::kPageBytes; ++page) {
      const std::size_t begin = page * bbolt::kPageBytes;
      if (bytes[begin + 8] != 1) continue;
      for (std::size_t child = 0; child < 2; ++child) {
        bytes.replace(begin + bbolt::kHeaderBytes + child * bbolt::kElementBytes + 8, 8, bytes.substr(begin, 8));
      }
    }
    const base::Result<Contents> contents = read_all(bytes);
    REQUIRE_FALSE(contents.has_value());
    CHECK(contents.error().code == base::Code::damaged);
  }

  TEST_CASE("a page that extends past the end of the file is refused") {
    std::string bytes = sample({}).bytes();
    const std::size_t pages = bytes.size() / bbolt::kPageBytes;
    for (std::size_t page = 2; page < pages; ++page) {
      const std::size_t begin = page * bbolt::kPageBytes;
      if (bytes[begin + 8] == 1) bytes[begin + 12] = static_cast<char>(pages - page);  // the overflow of a branch, by one too long
    }
    const base::Result<Contents> contents = read_all(bytes);
    REQUIRE_FALSE(contents.has_value());
    CHECK_NE(contents.error().detail.find("extends past the end of the file"), std::string::npos);
  }

  TEST_CASE("a duplicate key in a page is refused") {
    std::string bytes = sample({}).bytes();
    bytes.replace(bytes.find("key1002"), 7, "key1001");
    const base::Result<Contents> contents = read_all(bytes);
    REQUIRE_FALSE(contents.has_value());
    CHECK_NE(contents.error().detail.find("has keys that are not in order"), std::string::npos);
  }

  TEST_CASE("a page that two buckets share is found") {
    TestFile file(Shape{});
    file["one"]["a"] = "1";
    file["two"]["b"] = "2";
    std::string bytes = file.bytes();
    // The root page of `two` is 3 in its bucket header: a u64 3 and a u64 0.
    const std::size_t place = bytes.rfind(std::string("two\3\0\0\0\0\0\0\0", 11));
    REQUIRE(place != std::string::npos);
    CHECK(number_at(bytes, place + 3) == 3);
    bytes[place + 3] = 2;
    const base::Result<Contents> contents = read_all(bytes);
    REQUIRE_FALSE(contents.has_value());
    CHECK(contents.error().detail == "page 2 is referenced more than once");
  }

  TEST_CASE("a free page that is in use is found") {
    TestFile file({.has_freelist = true});
    file["one"]["a"] = "1";
    std::string bytes = file.bytes();
    const std::size_t list = bytes.size() - bbolt::kPageBytes;
    bytes[list + bbolt::kHeaderBytes] = 2;
    const base::Result<Contents> contents = read_all(bytes);
    REQUIRE_FALSE(contents.has_value());
    CHECK(contents.error().detail == "the freelist contains page 2, which is in use");
  }

  TEST_CASE("a file with any byte changed yields a valid tree or an error") {
    const std::string whole = sample({.page_bytes = 512}).bytes();
    std::size_t refused_count = 0;
    for (std::size_t i = 0; i < whole.size(); i += 3) {
      std::string changed = whole;
      changed[i] = static_cast<char>(changed[i] ^ static_cast<char>(1 << (i % 8)));
      if (!read_all(changed)) ++refused_count;
    }
    CHECK(refused_count > 0);
  }
}
