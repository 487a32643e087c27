// Pins the release of etcd that tests and benchmarks use as the reference. scripts/tools builds it.
module tidemark/etcd

go 1.27.0

require (
	go.etcd.io/etcd/etcdctl/v3 v3.7.5
	go.etcd.io/etcd/etcdutl/v3 v3.7.5
	go.etcd.io/etcd/server/v3 v3.7.5
	go.etcd.io/etcd/tests/v3 v3.7.5
	go.etcd.io/etcd/v3 v3.7.5
)
