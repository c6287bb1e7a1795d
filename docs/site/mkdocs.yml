# The manual as a website. Build it with docs/site/build.sh.
site_name: Lockstep
site_url: !ENV [SITE_URL, null]  # Only the sitemap and the 404 page need it.
site_dir: ../../build/site
docs_dir: static  # hooks.py adds the pages, from where they are in the repository.
hooks: [hooks.py]
watch: [.., ../../lockstep, ../../README.md, ../../CONTRIBUTING.md]
use_directory_urls: false

theme:
  name: readthedocs
  highlightjs: false  # It would come from another host. Pygments highlights the code during the build instead.
extra_css: [pygments.css, manual.css]
extra_javascript: [plain_search.js]

markdown_extensions:
  - toc: {permalink: '#'}

plugins:
  - search:
      separator: '[\s\-,:;!=\[\]()<>"`/]+|\.(?!\d)'  # This finds `drop` in `drop("name")` and `Table` in `lockstep::Table`.

# build.sh turns warnings into errors.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

# Paths begin at the root of the repository, and may contain `*`.
nav:
  - Overview: README.md
  - Start: docs/start.md
  - Concepts: docs/concepts.md
  - Build a service:
      - docs/service/writing.md
      - docs/service/unit-tests.md
      - docs/service/clients.md
      - docs/service/application.md
      - docs/service/changing.md
      - docs/service/embedding.md
      - docs/service/campaigns.md
      - docs/service/sharding.md
      - apps/examples/README.md
      - apps/examples/counter/README.md
  - Replace etcd:
      - docs/replace-etcd/tutorial.md
      - docs/replace-etcd/migrating.md
      - docs/replace-etcd/standby.md
      - docs/replace-etcd/kubernetes.md
      - docs/replace-etcd/compatibility.md
      - docs/replace-etcd/guarantees.md
      - docs/replace-etcd/testing-clients.md
  - Operate:
      - docs/operating/install.md
      - docs/operating/configuration.md
      - docs/operating/clustering.md
      - docs/operating/deploying-a-service.md
      - docs/operating/security.md
      - docs/operating/maintenance.md
      - docs/operating/archive.md
      - docs/operating/upgrading.md
      - CHANGELOG.md
      - docs/operating/monitoring.md
      - docs/operating/troubleshooting.md
      - docs/operating/repair.md
      - docs/operating/crashes.md
      - docs/operating/looking-inside.md
      - docs/operating/editing-rows.md
      - docs/operating/flight-recorder.md
  - Reference:
      - C++ API: api/index.html
      - docs/reference/service.md
      - docs/reference/simulation.md
      - docs/reference/python-client.md
      - docs/reference/cli.md
      - docs/benchmarks.md
      - docs/reference/comparison.md
      - docs/reference/glossary.md
  - Internals:
      - docs/architecture.md
      - Simulator:
          - docs/internals/simulator.md
          - docs/internals/oracles.md
          - docs/internals/fault-model.md
          - docs/internals/data/faults.md
          - docs/internals/determinism.md
          - docs/internals/older-words.md
          - docs/internals/scoreboard.md
          - docs/internals/data/scoreboard.md
      - CONTRIBUTING.md
      - SECURITY.md
      - Tests:
          - property_tests/README.md
          - property_tests/*/*/README.md
          - traces/**/README.md
      - Formats:
          - docs/formats/*.md
      - Design decisions:
          - docs/decisions/*.md
      - etcd's behaviour:
          - docs/etcd/**/*.md
