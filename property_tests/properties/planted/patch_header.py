"""The lines above the diff of a planted bug, such as `Oracle: timers`."""
import re
from pathlib import Path


def header_of(patch: Path) -> dict[str, str]:
    return dict(re.findall(r'(?m)^(\w+): (.*)$', patch.read_text(encoding='utf-8').partition('\ndiff ')[0]))
