"""Gives MkDocs the site's files: the pages, everything in the repository that they link to, and Doxygen's output.

MkDocs knows each file and folder by its path in the repository. So it resolves and checks the links as they were written for GitHub.
"""
import json
import os
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote, urlsplit

from github_markdown import GitHubMarkdown, parse
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, InclusionLevel
from pygments.formatters import HtmlFormatter

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
# These are pages even if nothing links to them.
PAGES = ('README.md', 'CONTRIBUTING.md', 'docs/**/*.md', 'property_tests/README.md', 'property_tests/*/*/README.md',
         'traces/**/README.md')
# Pygments knows the other languages by their file extensions.
LANGUAGES = {'.h': 'cpp', '.cc': 'cpp', '.build': 'meson'}


class SourcePage(File):  # type: ignore[misc]
    """A page that shows a source file or a folder. It is left out of the navigation and the search."""

    def is_documentation_page(self) -> bool:
        return True


def matching_paths(pattern: str) -> list[str]:
    return sorted(str(path.relative_to(ROOT)) for path in ROOT.glob(pattern))


def expand_patterns(navigation: Any) -> Any:
    """Replaces each entry such as `docs/formats/*.md` with the pages that match it."""
    if isinstance(navigation, dict):
        return {title: expand_patterns(entries) for title, entries in navigation.items()}
    if isinstance(navigation, str):
        return navigation
    expanded: list[Any] = []
    for entry in navigation:
        is_pattern = isinstance(entry, str) and '*' in entry
        expanded += matching_paths(entry) if is_pattern else [expand_patterns(entry)]
    return expanded


def source_as_markdown(path: Path) -> str | None:
    """Returns a folder's list of files, or a text file as a code block. Returns None for an image or another binary file."""
    if path.is_dir():
        names = sorted(name for name in os.listdir(path) if not name.startswith(('.', '__pycache__')))
        # MkDocs resolves a link from the parent of the page's path, so the link repeats the folder's name.
        return '\n'.join(f'- [`{name}`]({quote(path.name)}/{quote(name)})' for name in names)
    content = path.read_bytes()
    if b'\0' in content or path.suffix == '.svg':
        return None
    fence = '`' * 10  # This is longer than any fence inside the file.
    return f'{fence}{LANGUAGES.get(path.suffix, path.suffix[1:])}\n{content.decode(errors="replace")}\n{fence}'


def site_file(path: str, config: Any) -> Any:
    body = None if path.endswith('.md') else source_as_markdown(ROOT / path)
    if body is None:
        return File(path, str(ROOT), config.site_dir, config.use_directory_urls)
    content = f'# `{path}`\n\n{body}\n'
    page = SourcePage.generated(config, path, content=content, inclusion=InclusionLevel.NOT_IN_NAV)
    # Web hosts often hide folders such as .ci, whose names begin with a dot.
    page.dest_uri = f'source/{path}.html'.replace('/.', '/dot-')
    return page


def linked_paths(page: Any) -> Iterator[str]:
    """Yields the page's link targets that exist in the repository. MkDocs reports the others."""
    for element in parse(page.content_string).iter():
        url = urlsplit(element.get('href') or element.get('src') or '')
        if url.path and not url.scheme and not url.netloc:
            target = ((ROOT / page.src_uri).parent / unquote(url.path)).resolve()
            if ROOT in target.parents and target.exists():
                yield str(target.relative_to(ROOT))


def api_reference(config: Any) -> Iterator[Any]:
    with tempfile.TemporaryDirectory() as output:
        environment = {**os.environ, 'API_OUTPUT': output, 'API_VERSION': (ROOT / 'VERSION').read_text(encoding='utf-8').strip()}
        if subprocess.run(['doxygen', HERE / 'Doxyfile'], cwd=ROOT, env=environment, check=False).returncode != 0:
            raise PluginError('Doxygen could not build the API reference. Fix the errors that it printed above.')
        for path in sorted(Path(output).rglob('*')):
            if path.is_file():
                yield File.generated(config, str(path.relative_to(output)), content=path.read_bytes())


def on_config(config: Any) -> None:
    config.markdown_extensions.append(GitHubMarkdown())
    config.nav = expand_patterns(config.nav)


def on_files(files: Any, config: Any) -> None:
    pending = [path for pattern in PAGES for path in matching_paths(pattern)]
    while pending:
        path = pending.pop()
        if path not in files.src_uris:
            file = site_file(path, config)
            files.append(file)
            if file.is_documentation_page():
                pending += linked_paths(file)
    for file in api_reference(config):
        files.append(file)
    files.append(File.generated(config, 'pygments.css', content=HtmlFormatter().get_style_defs('.highlight')))


def on_post_build(config: Any) -> None:
    """Removes source files from the search index, and whole pages too, because each of their sections has its own entry."""
    path = Path(config.site_dir) / 'search/search_index.json'
    index = json.loads(path.read_text(encoding='utf-8'))
    index['docs'] = [entry for entry in index['docs'] if '#' in entry['location'] and not entry['location'].startswith('source/')]
    path.write_text(json.dumps(index), encoding='utf-8')
