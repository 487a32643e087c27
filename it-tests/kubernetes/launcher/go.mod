module go.etcd.io/etcd/server/v3

go 1.27.0

require go.etcd.io/etcd/client/pkg/v3 v3.7.5
