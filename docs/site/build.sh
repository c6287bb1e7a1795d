#!/usr/bin/env bash
# docs/site/build.sh: installs the site's tools, and runs MkDocs (docs/decisions/0027-manual-site.md).
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
. "$root/.ci/prepare.sh"

usage() {
  cat <<'USAGE'
usage: docs/site/build.sh [--serve] [MKDOCS OPTION...]

Builds the manual and the API reference as a website in build/site. It installs missing Debian packages, and
puts MkDocs into build/site-tools. A broken link, or a page that the navigation omits, fails the build.
The exit code is 77 if the tools cannot be installed.

  --serve   Serves the site on http://127.0.0.1:8000 instead. Add `--dev-addr HOST:PORT` for another address.
            The manual's search needs a web server; it does not work in pages that are opened as files.
USAGE
}

command=(build --strict)
case ${1-} in
  --serve) command=(serve); shift ;;
  -h | --help) usage; exit 0 ;;
esac

require_packages python3-venv doxygen doxygen-awesome-css || exit 77
tools=$root/build/site-tools
install_python_modules "$tools" "$root/docs/site/requirements.txt" || exit 77
exec "$tools/bin/python" -m mkdocs "${command[@]}" --config-file "$root/docs/site/mkdocs.yml" "$@"
