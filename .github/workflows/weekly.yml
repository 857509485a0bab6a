# Runs the sanitizers, the fuzzers and the power cuts of `.ci/slow`, which take too long for a pull request.
name: weekly

on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  slow:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [thread, address, fuzz, power]
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # The tests kill processes, which an init process has to reap. The thread sanitizer turns random
      # addresses off, which the default filter of system calls forbids.
      options: --init --security-opt seccomp=unconfined
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
      - name: Build and test
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/slow ${{ matrix.part }}
