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
  - Getting started:
      - Overview: README.md
      - docs/tutorial.md
      - docs/operating/install.md
      - docs/operating/migrating.md
      - docs/operating/kubernetes.md
      - docs/comparison.md
  - Framework:
      - docs/your-service.md
      - docs/your-tests.md
      - docs/your-simulation.md
      - docs/your-clients.md
      - docs/your-application.md
      - docs/embedding.md
      - docs/changing-a-service.md
      - docs/operating/deploying-a-service.md
      - docs/operating/looking-inside.md
      - docs/operating/editing-rows.md
      - docs/operating/crashes.md
      - docs/operating/sharding.md
      - docs/your-state-machine.md
      - apps/examples/README.md
      - apps/examples/counter/README.md
  - Operating:
      - docs/operating/configuration.md
      - docs/operating/clustering.md
      - docs/operating/security.md
      - docs/operating/maintenance.md
      - docs/operating/archive.md
      - docs/operating/monitoring.md
      - docs/operating/repair.md
      - docs/operating/standby.md
      - docs/operating/troubleshooting.md
      - docs/operating/flight-recorder.md
  - Simulator:
      - docs/simulator/usage.md
      - docs/simulator/campaigns.md
      - docs/simulator/oracles.md
      - docs/your-workload.md
      - docs/fault-model.md
      - docs/data/faults.md
      - docs/determinism.md
      - docs/scoreboard.md
      - docs/data/scoreboard.md
  - Reference:
      - C++ API: api/index.html
      - docs/reference/service.md
      - docs/reference/simulation.md
      - docs/reference/python-client.md
      - docs/reference/cli.md
      - docs/reference/compatibility.md
      - docs/reference/guarantees.md
      - docs/benchmarks.md
      - docs/glossary.md
  - Internals:
      - docs/architecture.md
      - CONTRIBUTING.md
      - SECURITY.md
      - Tests:
          - property_tests/*/README.md
          - traces/**/README.md
      - Formats:
          - docs/formats/*.md
      - Design decisions:
          - docs/decisions/*.md
      - etcd's behaviour:
          - docs/etcd/**/*.md
