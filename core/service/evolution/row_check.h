// core/service/evolution/row_check.h: finds out whether protobuf could parse a row again.
//
// The verdict is part of the replicated rules. It depends only on the stored schema and the bytes, and never on this build's messages.
#pragma once

#include <cstddef>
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
  RowCheck(const StoredSchema& schema, const std::vector<std::string>& table_names);

  // Returns an empty string if the row can be read, and otherwise a reason such as "its field owner.name is not UTF-8".
  std::string fault_in(TableId table, std::string_view value) const;

 private:
  struct Field {
    int number = 0;
    std::string name;
    std::optional<std::size_t> message;  // the position in `messages_`
    bool is_group = false;
    bool is_text = false;
    bool is_required = false;
  };
  struct Message {
    std::vector<Field> fields;  // only those that can make it unreadable, in the order of their numbers
    bool has_required = false;
  };
  struct Table {
    std::optional<std::size_t> message;
    bool is_outbox = false;
  };

  std::string fault_in(const Message& message, std::string_view bytes, int depth) const;

  std::vector<Message> messages_;
  std::vector<Table> tables_;
};

}  // namespace service
