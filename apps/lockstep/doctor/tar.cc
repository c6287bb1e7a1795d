#include "apps/lockstep/doctor/tar.h"

#include <numeric>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

constexpr std::size_t kBlock = 512;

void put(std::string& header, std::size_t at, std::string_view text) { header.replace(at, text.size(), text); }

std::string header_of(const TarFile& file, std::int64_t time) {
  ASSERT(!file.name.empty());
  ASSERT(file.name.size() <= 100);
  std::string header(kBlock, '\0');
  put(header, 0, file.name);
  put(header, 100, "0000600");
  put(header, 108, "0000000");  // owner and group
  put(header, 116, "0000000");
  put(header, 124, base::format("{:011o}", file.content.size()));
  put(header, 136, base::format("{:011o}", time));
  put(header, 148, "        ");  // the checksum counts itself as spaces
  put(header, 156, "0");         // a plain file
  put(header, 257, std::string_view("ustar\00000", 8));
  const unsigned sum =
      std::accumulate(header.begin(), header.end(), 0U, [](unsigned all, char one) { return all + static_cast<unsigned char>(one); });
  put(header, 148, base::format("{:06o}", sum));
  header[154] = '\0';
  return header;
}

}  // namespace

std::string tar_of(const std::vector<TarFile>& files, std::int64_t time) {
  std::string out;
  for (const TarFile& file : files) {
    out += header_of(file, time) + file.content;
    out.resize((out.size() + kBlock - 1) / kBlock * kBlock, '\0');
  }
  return out + std::string(2 * kBlock, '\0');
}

}  // namespace lockstep
