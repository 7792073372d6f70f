name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-latest
    # The part ext4 needs Debian's kernel package, and ci.yml has further reasons.
    container:
      image: buildpack-deps:bookworm
      options: --init
    env:
      CI_NO_SKIP: 1
    timeout-minutes: 350 # above the sum of the limits of any part's steps
    strategy:
      fail-fast: false
      matrix:
        part: [steps, soak, mutants, clients, stacks, found, corpus, race, installed, postgres18, ext4, systems, modules]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # upgrades start from the code of old commits
      - uses: actions/setup-go@v5
        with:
          go-version: stable
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2 # Debian 12 lacks PostgreSQL 18
        if: matrix.part == 'postgres18'
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE" # the runner's account owns it
      - run: .ci/nightly ${{ matrix.part }}
