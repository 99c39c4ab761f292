name: Soak

on:
  schedule:
    - cron: 17 2 * * *
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        arguments:
          - soak unit
          - soak python
          - soak seeds transient plants
          - soak sharded checked
          - soak scale
          - soak browser
          - soak field
          - soak compatibility
          - soak windows
          - soak share
          - soak browser-repeated
    uses: ./.github/workflows/run.yml
    with:
      arguments: ${{ matrix.arguments }}
      timeout-minutes: 360
