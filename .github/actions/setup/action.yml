name: Set up the toolchains
description: Installs JDK 25, Maven, Go, Python, Node.js and GCC, and restores the tools that scripts/tools built earlier.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: 25
        cache: maven
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
    - uses: actions/setup-python@v5
      with:
        python-version-file: .python-version
    - uses: actions/setup-node@v4
      with:
        node-version-file: it-tests/src/test/node/package.json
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
        "$CONDA/bin/conda" create -qy -p "$RUNNER_TEMP/gcc" --override-channels -c conda-forge gcc=16
        echo "$RUNNER_TEMP/gcc/bin" >>"$GITHUB_PATH"
        # etcd's test suites run in network namespaces, which Ubuntu denies to unprivileged users.
        sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
