name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        arguments:
          - quick
          - full simulations unit
          - full built python
          - full fixtures browser
          - full fixtures browser-alone
    uses: ./.github/workflows/run.yml
    with:
      arguments: ${{ matrix.arguments }}
      timeout-minutes: 90

  # .ci/run needs Debian, so these systems run only `npm test`, with the runner's Chrome.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
          cache: npm
      - run: npm ci
      - run: npm test
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: ${{ matrix.os }}
          path: test-results
          retention-days: 7
