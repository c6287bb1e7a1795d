# Builds the manual's site for each change, and publishes that of the main branch.
# Publishing requires "GitHub Actions" as the source under Settings > Pages.
name: site

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency: site-${{ github.ref }}

jobs:
  build:
    runs-on: ubuntu-24.04
    container: buildpack-deps:bookworm-scm  # Debian 12 with git
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
      - uses: actions/configure-pages@v6
        id: pages
        if: github.ref == 'refs/heads/main'
      - uses: mamba-org/setup-micromamba@v3  # the script gets Python from conda-forge
        with:
          init-shell: none
      - run: docs/site/build.sh
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  publish:
    if: github.ref == 'refs/heads/main'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: deployment
