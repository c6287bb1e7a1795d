#!/usr/bin/env python3
"""Assembles the /ui page from its parts and writes it as a C++ source file.

usage: assemble.py OUT.cc NAMESPACE PAGE.html STYLE.css… SCRIPT.js…   (styles and scripts are concatenated in this order)

The Content-Security-Policy lists the hashes of this script and this style sheet, so browsers reject any other.
"""
import base64
import hashlib
import sys
from pathlib import Path

LINE_BYTES = 24


def source_of(text: str) -> str:
    return "'sha256-" + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode() + "'"


def array(name: str, text: str) -> str:
    data = text.encode()
    lines = [','.join(f"'\\x{byte:02x}'" for byte in data[at:at + LINE_BYTES]) for at in range(0, len(data), LINE_BYTES)]
    return f'constexpr char {name}Bytes[] = {{\n' + ',\n'.join(lines) + '};\n'


def main() -> None:
    target, namespace, *parts = sys.argv[1:]
    page, style, script = ('\n'.join(Path(name).read_text(encoding='utf-8') for name in parts if name.endswith(suffix))
                           for suffix in ('.html', '.css', '.js'))
    policy = '; '.join([
        "default-src 'none'", 'script-src ' + source_of(script), 'style-src ' + source_of(style), 'img-src data:',
        "connect-src 'self' http: https:", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"])
    whole = page.replace('@style@', style).replace('@script@', script)
    with open(target, 'w', encoding='ascii') as out:
        out.write(f'#include <string_view>\n\nnamespace {namespace}::inline lockstep_internal {{\nnamespace {{\n')
        out.write(array('kPage', whole) + array('kPolicy', policy))
        out.write('}  // namespace\n\n')
        for name in ('kPage', 'kPolicy'):
            out.write(f'extern const std::string_view kUi{name[1:]}({name}Bytes, sizeof({name}Bytes));\n')
        out.write(f'\n}}  // namespace {namespace}\n')


if __name__ == '__main__':
    main()
