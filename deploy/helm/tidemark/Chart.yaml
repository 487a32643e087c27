apiVersion: v2
name: tidemark
description: A replicated key-value store with etcd's v3 API
type: application
version: 0.7.0-SNAPSHOT
appVersion: 0.7.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
keywords: [etcd, raft, key-value]
