name: Set up the toolchains
description: Installs JDK 17 and 25 and Go, and restores the tools that scripts/tools built earlier.
runs:
  using: composite
  steps:
    # Maven uses the JDK that is listed last; members run on the newest.
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: |
          25
          17
        cache: maven
    - uses: actions/setup-go@v5
      with:
        go-version-file: it-tests/etcd/go.mod
        cache-dependency-path: it-tests/etcd/go.sum
    - uses: actions/cache@v4
      with:
        path: .tools
        key: tools-${{ runner.os }}-${{ github.job }}-${{ hashFiles('it-tests/etcd/go.sum', 'scripts/tools') }}
    - shell: bash
      run: |
        echo "TIDEMARK_JAVA_HOME=$JAVA_HOME_25_X64" >>"$GITHUB_ENV"
        # etcd's test suites run in network namespaces, which Ubuntu denies to unprivileged users.
        sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
