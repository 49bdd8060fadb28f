name: Suites
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - id: list
        working-directory: tests/suites
        run: echo "suites=$(jq -cn '$ARGS.positional' --args -- *)" >>"$GITHUB_OUTPUT"

  suite:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    steps:
      # The suite `releases` builds earlier commits.
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: mamba-org/setup-micromamba@v2
      - if: matrix.suite == 'releases'
        uses: actions/cache@v4
        with:
          path: ~/.cache/banquet-container/banquet-ci/releases/*-*
          key: releases-${{ hashFiles('Cargo.toml', 'tests/releases/build', 'tests/releases/*/runs.json') }}
      - env:
          SUITE: ${{ matrix.suite }}
        run: .github/in-debian .ci/run "$SUITE"
