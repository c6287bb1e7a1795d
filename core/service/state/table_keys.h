// core/service/state/table_keys.h: the keys of a service's tables, either as applied (tables.h) or with some changes on top (draft.h).
//
// Nothing here reads the disk.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

using lockstep::detail::TableId;

class TableKeys {
 public:
  virtual std::size_t table_count() const = 0;
  virtual const std::string& name(TableId table) const = 0;
  virtual std::optional<TableId> find(std::string_view name) const = 0;

  virtual std::size_t size(TableId table) const = 0;
  virtual bool contains(TableId table, std::string_view key) const = 0;
  virtual std::optional<std::string> seek(TableId table, std::string_view key, lockstep::detail::Seek where) const = 0;

 protected:
  ~TableKeys() = default;
};

}  // namespace service
