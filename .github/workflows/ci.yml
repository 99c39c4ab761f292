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
