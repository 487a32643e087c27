// Pins the release of Kubernetes whose tests scripts/kubernetes-tests runs. After changing a version, build once with
// GOFLAGS=-mod=mod. `go mod tidy` would remove the requirements, because no file here imports the tests.
module tidemark/kubernetes

go 1.27.0

require (
	go.etcd.io/etcd/client/v3 v3.7.5
	k8s.io/apiextensions-apiserver v0.38.0
	k8s.io/apiserver v0.38.0
)

// Kubernetes' storage tests embed etcd. The launcher starts a member process instead.
replace go.etcd.io/etcd/server/v3 => ./launcher
