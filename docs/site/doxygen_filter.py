"""Prints a header with its plain // comments rewritten as Doxygen's comments.

usage: doxygen_filter.py HEADER
"""
import re
import sys
import textwrap
from pathlib import Path

LINTER_DIRECTIVE = re.compile(r'^ *// NOLINT.*\n', re.MULTILINE)
# This matches consecutive lines of comments, and the empty line after them if there is one.
BLOCK = re.compile(r'^((?: *//.*\n)+)(\n)?', re.MULTILINE)
TRAILING = re.compile(r'^( *[^/\s].*[;,] +)// (.*)$', re.MULTILINE)
# This matches members whose comment says that they are not public, up to the next empty line or the end of the class.
NOT_PUBLIC = re.compile(r'^  //.*\bnot public API\.\n(?:  .*\n)+', re.MULTILINE | re.IGNORECASE)
# Doxygen would list the friends in a private section, and write a broken link for a class there.
PRIVATE_SECTION = re.compile(r'^( +)private:\n(?:\1 .*\n|\n)*', re.MULTILINE)
# Doxygen ignores the comment of a forward declaration, so the filter makes it an empty definition.
FORWARD_DECLARATION = re.compile(r'^(//.*\n(?:class|struct) \w+);', re.MULTILINE)
DERIVED_CLASS = re.compile(r'^(class (\w+).*) : public detail::(\w+).*\n((?: .*\n|\n)*)', re.MULTILINE)


def copy_inherited_members(derived: re.Match[str]) -> str:
    """Gives a class the public members of its base in lockstep::detail, which Doxygen hides. Table::size() is such a member."""
    declaration, name, base, body = derived.groups()
    public = re.search(rf'^class {base} .*\n(?:  .*\n|\n)*( public:\n(?:  .*\n|\n)*)', derived.string, re.MULTILINE)
    if public is None:
        sys.exit(f'{name} inherits from detail::{base}, but its header does not define that class with a public section.')
    body = re.sub(rf' *using detail::{base}\b.*\n', '', body)
    return f'{declaration} {{\n{body}{public[1].replace(base, name)}'


def convert_prose(text: str) -> str:
    """Escapes what Doxygen would read as HTML or as a command, and links the pages of the manual. Code in backticks stays as it is."""
    text = re.sub(r'(`[^`]*`)|[<>@\\#%&]', lambda match: match[1] or '\\' + match[0], text)
    return re.sub(r'\b(docs/[\w/-]+)\.md', r'<a href="../\1.html">\1.md</a>', text)


def convert_paragraph(text: str) -> str:
    """An indented paragraph is an example, unless it is a list."""
    if text.startswith('  ') and not text.startswith('  - '):
        language = 'cpp' if re.search(r'[;{]$|::', text, re.MULTILINE) else 'unparsed'
        return f'@code{{.{language}}}\n{textwrap.dedent(text)}\n@endcode'
    return convert_prose(text)


def convert_block(block: re.Match[str]) -> str:
    text = re.sub(r'(?m)^ *// ?', '', block[1]).rstrip()
    text = '\n\n'.join(map(convert_paragraph, text.split('\n\n')))
    text = re.sub(r'@endcode\n\n@code\S+', '', text)  # An example may contain empty lines.
    if block.start() == 0:
        text = '@file\n' + re.sub(r'^\S+\.h: (.)', lambda match: match[1].upper(), text)
    elif block[2]:
        # A comment before an empty line introduces all declarations that follow it.
        title, _, description = text.strip('- ').partition(': ') if text.startswith('---') else ('', '', text)
        text = f'@name {title}\n{description}'
    return ''.join(f'/// {line}\n' for line in text.split('\n')) + (block[2] or '')


def convert(header: str) -> str:
    header = LINTER_DIRECTIVE.sub('', header)
    header = NOT_PUBLIC.sub('', PRIVATE_SECTION.sub('', header))
    header = FORWARD_DECLARATION.sub(r'\1 {};', header)
    header = DERIVED_CLASS.sub(copy_inherited_members, header)
    header = BLOCK.sub(convert_block, header)
    return TRAILING.sub(lambda match: f'{match[1]}///< {convert_prose(match[2])}', header)


if __name__ == '__main__':
    sys.stdout.buffer.write(convert(Path(sys.argv[1]).read_text(encoding='utf-8')).encode())
