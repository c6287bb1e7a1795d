// core/service/evolution/row_check.h: finds out whether protobuf could parse a row again.
//
// The verdict is part of the replicated rules. It depends only on the stored schema and the bytes, and never on this build's messages.
// Only a build of a later version can make a number that is too wide for its stored type, so the others need not look for one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/evolution/stored_schema.h"

namespace service::inline lockstep_internal {

class RowCheck {
 public:
  // Accepts every row.
  RowCheck() = default;
  // A table's ID is its position in `table_names`.
  RowCheck(const StoredSchema& schema, const std::vector<std::string>& table_names, bool checks_widths = false);

  // Returns an empty string if the row can be read, and otherwise a reason such as "its field owner.name is not UTF-8".
  std::string fault_in(TableId table, std::string_view value) const;
  // Likewise for the request of a write, which the builds of the cluster's version must read as this one does. It needs `checks_widths`.
  std::string fault_in_request(std::string_view method, std::string_view request) const;
  // Whether the stored schema lacks this table.
  bool lacks(TableId table) const { return table < tables_.size() && tables_[table].is_missing; }
  // Whether a value of this size cannot have a fault if protobuf has serialized it.
  bool accepts_serialized(TableId table, std::size_t size) const;

 private:
  enum class Width : std::uint8_t { any, signed32, unsigned32 };
  struct Field {
    int number = 0;
    std::string name;
    std::optional<std::size_t> message;  // the position in `messages_`
    bool is_group = false;
    bool is_text = false;
    bool is_required = false;
    bool is_packed = false;
    Width width = Width::any;
  };
  struct Message {
    std::vector<Field> fields;  // only those that can make it unreadable, in the order of their numbers
    bool has_required = false;
  };
  struct Table {
    std::optional<std::size_t> message;
    bool is_outbox = false;
    bool is_missing = false;
  };

  static bool fits(Width width, std::string_view varints);
  std::string fault_in(const Message& message, std::string_view bytes, int depth) const;

  std::vector<Message> messages_;
  std::vector<Table> tables_;
  std::map<std::string, std::size_t, std::less<>> requests_;  // the position in `messages_`, by method
};

}  // namespace service
