# The rules for upgrades are in docs/adr/0002-dependencies.md.
version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /libraries/examples/*]
    schedule:
      interval: weekly
    groups:
      # Tidemark uses internals of these libraries, so their upgrades need a review.
      transport:
        patterns: ['io.grpc:*', 'io.netty:*', 'com.google.protobuf:*']
      ratis:
        patterns: ['org.apache.ratis:*']
      rocksdb:
        patterns: ['org.rocksdb:*']
      others:
        patterns: ['*']
        update-types: [minor, patch]
    ignore:
      # See pom.xml.
      - dependency-name: net.jqwik:*
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
  - package-ecosystem: pip
    directory: /docs/.site
    schedule:
      interval: monthly
    groups:
      site:
        patterns: ['*']
