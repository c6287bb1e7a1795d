// core/base/inline_namespace.h: is empty. The manual of release 0.4.0 has programs pass it to the compiler with `-include`.
#pragma once
