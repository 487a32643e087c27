// Pins the old release of etcd that the tests of standbys follow. scripts/tools builds it.
// In this release, an alarm turns off the checks of permissions, and a watch can lose a deletion.
module tidemark/etcd-3.5

go 1.27.0

require go.etcd.io/etcd/server/v3 v3.5.16
