name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Together, these jobs run what scripts/test --all runs.
  stage:
    name: ${{ matrix.stages }}
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        stages:
          - lint verify
          - kv security
          - chaos
          - clients operations console
          - examples budgets conformance
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
      - run: scripts/test --all ${{ matrix.stages }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs ${{ matrix.stages }}
          path: |
            target/test-logs
            target/conformance
            **/target/*-reports

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/setup
      - run: mvn -B -ntp -Pcoverage verify
      - uses: actions/upload-artifact@v4
        with:
          name: coverage
          path: it-tests/target/site/jacoco-aggregate

  actionlint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: it-tests/etcd/go.mod
          cache: false
      - run: go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
