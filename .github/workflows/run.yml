# One call of .ci/run, on a machine of its own.
name: Run

on:
  workflow_call:
    inputs:
      arguments:
        description: A suite and its steps
        type: string
        required: true
      timeout-minutes:
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.timeout-minutes }}
    container:
      image: node:20-bookworm
      # Tests create network namespaces, and check that no process is left behind.
      options: --privileged --init --shm-size 2g
    env:
      XDG_CACHE_HOME: /cache
    steps:
      - uses: actions/checkout@v5
        with:
          # Past releases are built from the history.
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to another user than the container's.
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v5
        with:
          path: /cache/lull-tests
          key: ${{ inputs.arguments }}-${{ hashFiles('.ci/run', 'package-lock.json', 'e2e/harness/**', 'worker/rewriter/**') }}
          restore-keys: ${{ inputs.arguments }}-
      # Firefox does not start as root in a home that belongs to another user, as the runner's does.
      - run: HOME=/root .ci/run ${{ inputs.arguments }}
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: ${{ inputs.arguments }}
          path: test-results
          retention-days: 7
