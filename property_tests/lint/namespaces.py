"""A folder has the name of its namespace. Its subfolders share that namespace, or nest theirs in it."""
import re
from collections.abc import Iterator

from source import Finding, Source

# The last one to end is the file's own. The others are nested in it, or hold forward declarations.
NAMESPACE_END = re.compile(r'^\}  // namespace (\w+)', re.MULTILINE)
# Examples and tests are named as a user's code would be.
EXEMPT = ('apps/examples/', 'property_tests/')
# These folders implement the public API, whose namespace is `lockstep`.
PUBLIC_API = ('core/api/', 'core/service/engine/', 'apps/lib/client/', 'apps/lib/hosting/daemon/', 'apps/lib/simulation/')


def check(source: Source) -> Iterator[Finding]:
    ends = list(NAMESPACE_END.finditer(source.text)) if source.is_cpp and not source.path.startswith(EXEMPT) else []
    if not ends:
        return
    name = ends[-1][1]
    folders = source.path.split('/')[:-1]
    if name in folders or (name == 'lockstep' and source.path.startswith(PUBLIC_API)):
        return
    line = source.text.count('\n', 0, ends[-1].start()) + 1
    yield Finding(source.path, line, f'no folder of this file is named `{name}`; move the file, or use the namespace of its folder')
