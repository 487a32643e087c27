# The documentation site. scripts/docs builds it.
site_name: Tidemark
site_dir: target/site
# Pages are .html files, so that the site also works without a web server, except for its search.
use_directory_urls: false
hooks: [docs/.site/hooks.py]

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, navigation.indexes, navigation.tabs, search.highlight]
  palette:
    - media: '(prefers-color-scheme: light)'
      scheme: default
      primary: teal
    - media: '(prefers-color-scheme: dark)'
      scheme: slate
      primary: teal
extra_css: [site.css]

markdown_extensions:
  - toc:
      permalink: true
      # The anchors that code hosts make.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
  - pymdownx.highlight
  - pymdownx.snippets:
      base_path: !relative $config_dir
      check_paths: true
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

nav:
  - Home: index.md
  - Getting started:
      - getting-started/install.md
      - getting-started/quick-start.md
      - getting-started/tour.md
  - Concepts:
      - concepts/data-model.md
      - concepts/guarantees.md
      - concepts/watch.md
      - concepts/watch-compared.md
      - concepts/leases.md
      - concepts/flow-control.md
      - concepts/glossary.md
  - Guides:
      - Clients:
          - guides/java.md
          - guides/go.md
          - guides/python.md
          - guides/node.md
      - On the JVM:
          - guides/testkit.md
          - guides/spring-boot.md
          - guides/list-watch-cache.md
          - guides/embedding.md
      - guides/kubernetes.md
      - guides/tenants.md
      - guides/migrating-from-etcd.md
      - guides/locks.md
      - guides/watch-options.md
      - guides/history.md
      - guides/console.md
  - Operations:
      - Deploy:
          - operations/clustering.md
          - operations/containers.md
          - operations/security.md
          - operations/sizing.md
      - Run:
          - operations/monitoring.md
          - operations/maintenance.md
          - operations/membership.md
          - operations/read-replicas.md
          - operations/audit-log.md
          - operations/upgrading.md
      - Recover:
          - operations/backup-and-restore.md
          - operations/continuous-backup.md
          - operations/standby.md
          - operations/disaster-recovery.md
          - operations/troubleshooting.md
  - Reference:
      - reference/configuration.md
      - reference/tidemarkctl.md
      - reference/chart.md
      - reference/api.md
      - reference/metrics.md
      - reference/limits.md
      - reference/standby.md
      - reference/compatibility.md
      - Security model: SECURITY.md
      - Changelog: CHANGELOG.md
  - Performance:
      - performance/index.md
      - performance/method.md
  - Internals:
      - internals/index.md
      - Architecture: ARCHITECTURE.md
      - internals/format.md
      - internals/ratis.md
      - internals/library-internals.md
      - Contributing: CONTRIBUTING.md
      - Testing:
          - Tiers and layers: TESTING.md
          - internals/fault-injection.md
          - internals/conformance.md
          - internals/promises.md
          - internals/known-bugs-tests.md
      - Design decisions:
          - adr/index.md
          - 1. Java 25 and the launcher: adr/0001-java-and-the-launcher.md
          - 2. Dependencies: adr/0002-dependencies.md
          - 3. gRPC and HTTP on one port: adr/0003-grpc-and-http-on-one-port.md
          - 4. Storage layout: adr/0004-storage-layout.md
          - 5. Watch delivery: adr/0005-watch-delivery.md
          - 6. Flow control: adr/0006-flow-control.md
          - 7. Proposals and replication: adr/0007-proposals-and-replication.md
          - 8. Elections and membership: adr/0008-elections-and-membership.md
          - 9. Timelines and autopilot: adr/0009-timelines-and-autopilot.md
          - 10. Feature levels: adr/0010-feature-levels.md
          - 11. Continuous backup: adr/0011-continuous-backup.md
          - 12. Leases and disk space: adr/0012-leases-and-disk-space.md
