name: property tests
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with: {go-version-file: go.mod}
      - run: mkdir runs && go test ./... -timeout 30m -artifacts -outputdir "$PWD/runs"
        env: {RAPID_CHECKS: 500, RAPID_SHRINKTIME: 2m}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: failures
          path: |
            runs
            **/testdata/rapid
