// apps/lockstep/client/shell_word.h: a text as one word for a shell, whatever is in it.
#pragma once

#include <string>
#include <string_view>

namespace lockstep {

std::string shell_word(std::string_view word);

}  // namespace lockstep
