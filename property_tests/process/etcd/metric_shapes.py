"""Pages of metrics as text has them, and what they have in common: names, types, labels and bounds, but no values."""
import re
from collections.abc import Iterable

SAMPLE = re.compile(r'^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(.*)\})? (\S+)$')
LABEL = re.compile(r'([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\]|\\.)*)"')


class Family:
    """What stands behind one `# TYPE`."""

    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.labels: set[str] = set()
        self.bounds: list[float] = []
        self.samples: dict[str, float] = {}  # by name and labels, as they are written

    def shape(self) -> str:
        """One line: `histogram {success,type} 0.001..8.192 (14)`."""
        text = f'{self.kind} {{{",".join(sorted(self.labels))}}}'
        if not self.bounds:
            return text
        bounds = sorted(set(self.bounds))[:-1]  # not the infinite one
        return f'{text} {bounds[0]:.6g}..{bounds[-1]:.6g} ({len(bounds)})'


def parse(page: str) -> 'dict[str, Family]':
    """Requires the form that Prometheus reads: each family once, its samples behind its type."""
    families: dict[str, Family] = {}
    name = ''
    for line in page.splitlines():
        if line.startswith('# TYPE '):
            name, kind = line.split()[2:]
            assert name not in families, f'{name} comes twice'
            families[name] = Family(kind)
        if line.startswith('#'):
            continue
        sample = SAMPLE.match(line)
        assert sample is not None, f'no sample: {line}'
        assert sample[1].startswith(name), f'{line} stands in the family {name}'
        family = families[name]
        key = line.rsplit(' ', 1)[0]
        assert key not in family.samples, f'{key} comes twice'
        family.samples[key] = float(sample[3])
        for label, value in LABEL.findall(sample[2] or ''):
            if label == 'le':
                family.bounds.append(float(value))
            elif label != 'quantile':
                family.labels.add(label)
    return families


def shapes(pages: Iterable[str]) -> 'dict[str, str]':
    """Of all families that any of the pages has. Where several have one they agree."""
    found: dict[str, str] = {}
    for page in pages:
        for name, family in parse(page).items():
            shape = family.shape()
            assert found.setdefault(name, shape) == shape, f'{name}: {found[name]}, and {shape}'
    return found
