name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Together, these jobs run what scripts/test --long runs.
  long:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    strategy:
      fail-fast: false
      matrix:
        stage: [backup, chaos, deploy, kv, operations, others, mutants, pit, conformance, robustness, kubernetes]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # RollingUpgradeIT builds the previous release.
      - uses: ./.github/actions/setup
      - if: matrix.stage != 'robustness'
        run: scripts/test --long ${{ matrix.stage }}
      # The faults of etcd's validators need root.
      - if: matrix.stage == 'robustness'
        run: sudo -E env "PATH=$PATH" scripts/test --long robustness
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs ${{ matrix.stage }}
          path: |
            target/test-logs
            target/conformance
            target/kubernetes-tests
            target/robustness
            **/target/*-reports
