"""A flight recording redacts query parameters, so its redactor must know exactly those that an endpoint reads."""
import re
from collections.abc import Iterator, Sequence

from source import Finding, Source

LIST = 'core/node/redaction/query.cc'


def check(sources: Sequence[Source]) -> Iterator[Finding]:
    lists = [text for source in sources if source.path == LIST for text in re.findall(r'kReadParameters = \{([^}]*)', source.text)]
    listed = set(re.findall(r'"([^"]+)"', ''.join(lists)))
    read = {name for source in sources if source.path.startswith('core/') and not source.is_test
            for name in re.findall(r'[.>](?:has_)?parameter\("([^"]+)"', source.text)}
    for name in sorted(listed ^ read):
        yield Finding(LIST, 1, f'kReadParameters must list "{name}" exactly if an endpoint reads it')
