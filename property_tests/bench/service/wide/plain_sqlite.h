// property_tests/bench/service/wide/plain_sqlite.h: the work of the shop on plain SQLite, as a baseline.
//
// It builds, encodes and decodes the same messages, has a cache of 64 MiB, and syncs once for each call.
#pragma once

namespace shop {

// For each line `METHOD QUERY` of stdin, it does the work of that method, and prints the CPU seconds and the number of rows. METHOD is
// Fill, Scan, or Copy for the migration. QUERY is in protobuf's text format. It throws if anything fails.
void serve_plain_sqlite(const char* path);

}  // namespace shop
