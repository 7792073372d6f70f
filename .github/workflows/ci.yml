name: ci
on:
  push:
  pull_request:
permissions:
  contents: read
jobs:
  tests-and-sweep:
    runs-on: ubuntu-latest
    # On Ubuntu, Chromium may not create its sandbox, and there is no package of PostgreSQL 15.
    container: &debian
      image: buildpack-deps:bookworm
      options: --init # reaps the orphans of the tests that kill processes
    env:
      CI_NO_SKIP: 1
    timeout-minutes: 120 # three times the duration with empty caches
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the checks compare with earlier commits
      - uses: actions/setup-go@v5
        with:
          go-version: stable
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" # the runner's account owns it
      - name: formatting, vet, tests, a sweep run twice
        run: .ci/run

  # The sweep: one build, a matrix of shards, and a job that judges all of them. Each commit
  # tries seeds of its own.
  build:
    runs-on: ubuntu-latest
    container: *debian
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: stable
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" # the build records its commit
      - run: go build -o simulate ./cmd/simulate
      - uses: actions/upload-artifact@v4
        with:
          name: simulate
          path: simulate
  sweep:
    needs: build
    runs-on: ubuntu-latest
    container: *debian
    timeout-minutes: 90 # a shard has about 20 processor minutes of work
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3]
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: simulate
      - run: chmod +x simulate # artifacts lose it
      - run: ./simulate -scenario all -seeds "20@$GITHUB_SHA" -out sweep -shard ${{ matrix.shard }}/4
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: shard-${{ matrix.shard }}
          path: sweep
  judge:
    needs: sweep
    if: ${{ !cancelled() && needs.sweep.result != 'skipped' }}
    runs-on: ubuntu-latest
    container: *debian
    timeout-minutes: 90 # it runs the seeds of a shard that was lost
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: simulate
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          path: sweep
          merge-multiple: true
      - run: chmod +x simulate
      # The short form of the analysis becomes this job's summary, and sweep/index.html is the whole.
      - run: ./simulate -scenario all -seeds "20@$GITHUB_SHA" -out sweep -junit sweep/junit.xml
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: reports
          path: sweep
