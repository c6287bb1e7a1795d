// apps/lockstep/client/shell_word.h: quotes any text as one shell word.
#pragma once

#include <string>
#include <string_view>

namespace lockstep {

std::string shell_word(std::string_view word);

}  // namespace lockstep
