# Runs `.ci/run` on each pull request and before each release, with one job for each of its two builds.
name: test

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.build }}
    strategy:
      fail-fast: false
      matrix:
        build: [checked, optimised]
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # The tests kill processes, which an init process has to reap.
      options: --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - name: Build and test
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/install strip:binutils
          .ci/run ${{ matrix.build }}
