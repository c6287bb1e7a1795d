"""Each mark of core/base/mark.h stands in a branch of production code: one that stands nowhere would never be reached."""
import re

from source import Finding

LIST = 'core/base/mark.h'
NEEDS = 'core/base/mark.cc'
ETCD_LIST = 'apps/lib/runs/etcd_probes.h'


def check(sources):
    by_path = {source.path: source for source in sources}
    if LIST not in by_path:
        return
    text = by_path[LIST].text
    listed = re.search(r'enum class Mark\b[^{]*\{(.*?)\};', text, re.DOTALL)
    names = re.findall(r'^  (\w+),', listed.group(1), re.MULTILINE) if listed else []
    if not names:
        yield Finding(LIST, 1, 'lists no marks')
    used, used_by_services, used_by_etcd = set(), set(), set()
    for source in sources:
        if source.path.startswith(('core/', 'storage/')) and not source.path.startswith('core/base/mark') and not source.is_test:
            found = re.findall(r'\bMark::(\w+)', source.text)
            used.update(found)
            if not source.path.startswith(('core/etcd/', 'storage/mvcc/')):
                used_by_services.update(found)
            if not source.path.startswith('core/service/'):
                used_by_etcd.update(found)
    if ETCD_LIST in by_path:
        for name in sorted((used - used_by_services) ^ set(re.findall(r'\bMark::(\w+)', by_path[ETCD_LIST].text))):
            yield Finding(ETCD_LIST, 1, f'must list {name} exactly if only core/etcd and storage/mvcc use it')
    if NEEDS in by_path:
        for name in sorted((used - used_by_etcd) ^ set(re.findall(r'"(\w+)", service\}', by_path[NEEDS].text))):
            yield Finding(NEEDS, 1, f'{name} must need `service` exactly if only core/service uses it')
    for name in names:
        if name not in used:
            line = text[:text.index(f'  {name},')].count('\n') + 1
            yield Finding(LIST, line, f'the mark {name} stands in no branch of core/ or storage/')
