package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	objectPrefix, leasedPrefix = "/registry/pods/", "/registry/events/"

	objectBytes = 2048
	pageKeys    = 500
	txnPuts     = 100
	fillClients = 4
	bulkKeys    = 10_000

	createClients = 256
)

// apiClient keeps a checksum of the responses that it receives. The checksum omits revisions,
// which depend on the order of concurrent transactions and on how often an operation was repeated.
type apiClient struct {
	*clientv3.Client
	objects  int
	checksum uint32
}

func api(name, endpoint string, objects int, duration time.Duration) {
	c := &apiClient{Client: connect(endpoint), objects: objects}
	c.count(objectPrefix) // Establishes the connection.
	operation, repeat := c.prepare(name)

	began, runs := time.Now(), 0.0
	for ; runs == 0 || repeat && time.Since(began) < duration; runs++ {
		c.checksum = 0
		operation()
	}
	millis := time.Since(began).Seconds() * 1000
	c.record(c.count(objectPrefix))
	fmt.Printf("%.3f %08x\n", millis/runs, c.checksum)
}

// prepare writes what an operation needs, and returns it. An operation that changes objects must
// not be repeated for a given time, because the faster server would end up with other data.
func (c *apiClient) prepare(name string) (operation func(), repeat bool) {
	ctx := context.Background()
	tenth := func(first int) clientv3.OpOption { return clientv3.WithRange(namespace(first + c.objects/10)) }
	switch name {
	case "create":
		return c.create, false
	case "fill":
		return c.fill, false
	case "count":
		return func() { c.get(objectPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly()) }, true
	case "first-page":
		return func() { c.get(objectPrefix, clientv3.WithPrefix(), clientv3.WithLimit(pageKeys)) }, true
	case "list":
		return func() { c.list(0) }, true
	case "list-after-put":
		return func() { c.list(must(c.Put(ctx, "/other", "")).Header.Revision - 1) }, true
	case "list-past":
		// A new store is at revision 1, and each transaction of fill adds one.
		return func() { c.list(int64(1 + c.objects/txnPuts)) }, true
	case "get-tenth":
		return func() { c.get(namespace(0), tenth(0)) }, true
	case "keys-only":
		return func() { c.get(objectPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly()) }, true
	case "snapshot":
		return c.snapshot, false
	case "update":
		return c.update, false
	case "delete-tenth":
		// Each run deletes the next tenth, so that it finds no recent writes in a cache.
		if c.count(objectPrefix) == 0 {
			c.fill()
		}
		first := c.objects - int(c.count(objectPrefix))
		return func() { c.record(must(c.Delete(ctx, namespace(first), tenth(first))).Deleted) }, false
	case "revoke":
		lease := must(c.Grant(ctx, 3600)).ID
		c.putAll(bulkKeys, func(i int) clientv3.Op {
			return clientv3.OpPut(fmt.Sprint(leasedPrefix, i), objectValue(i, 1), clientv3.WithLease(lease))
		})
		return func() {
			must(c.Revoke(ctx, lease))
			c.record(c.count(leasedPrefix))
		}, false
	}
	log.Fatalf("no such operation: %s", name)
	return nil, false
}

// namespace returns the prefix that object i shares with 99 others.
func namespace(i int) string {
	return fmt.Sprintf("%snamespace-%06d/", objectPrefix, i/100)
}

// objectValue returns a value of which half is random, and which is the same in every process.
func objectValue(i, version int) string {
	value, random := make([]byte, objectBytes), rand.NewPCG(uint64(i), uint64(version))
	for offset := 0; offset < objectBytes/2; offset += 8 {
		binary.LittleEndian.PutUint64(value[offset:], random.Uint64())
	}
	return string(value)
}

func putObject(i, version int, options ...clientv3.OpOption) clientv3.Op {
	key := fmt.Sprintf("%spod-%016x", namespace(i), rand.NewPCG(uint64(i), 0).Uint64())
	return clientv3.OpPut(key, objectValue(i, version), options...)
}

// commit sends the transaction with the given index, out of those that hold put(0), put(1) and so on.
func (c *apiClient) commit(index int, put func(int) clientv3.Op) *clientv3.TxnResponse {
	puts := make([]clientv3.Op, txnPuts)
	for i := range puts {
		puts[i] = put(index*txnPuts + i)
	}
	return must(c.Txn(context.Background()).Then(puts...).Commit())
}

func (c *apiClient) putAll(count int, put func(int) clientv3.Op) {
	concurrently(count/txnPuts, fillClients, func(index int) { c.commit(index, put) })
}

// fill creates the objects, and overwrites them in another order, so that revisions do not follow keys.
func (c *apiClient) fill() {
	c.putAll(c.objects, func(i int) clientv3.Op { return putObject(i, 1) })
	order := c.shuffled()
	c.putAll(c.objects, func(i int) clientv3.Op { return putObject(order[i], 2) })
}

// create puts each object on its own. etcd keeps its last 10,000 entries in memory, so that large
// transactions would make it need far more than it does for Kubernetes.
func (c *apiClient) create() {
	order := c.shuffled()
	concurrently(c.objects, createClients, func(i int) { must(c.Do(context.Background(), putObject(order[i], 1))) })
}

func (c *apiClient) shuffled() []int {
	return rand.New(rand.NewPCG(0, 0)).Perm(c.objects)
}

func (c *apiClient) update() {
	put := func(i int) clientv3.Op { return putObject(i%c.objects, 3, clientv3.WithPrevKV()) }
	for index := range bulkKeys / txnPuts {
		for _, response := range c.commit(index, put).Responses {
			c.recordKV(response.GetResponsePut().PrevKv)
		}
	}
}

// list reads all objects as Kubernetes does. With revision 0, the first page chooses the revision.
func (c *apiClient) list(revision int64) {
	end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(objectPrefix))
	for key := objectPrefix; ; {
		page := c.get(key, end, clientv3.WithLimit(pageKeys), clientv3.WithRev(revision))
		if !page.More {
			return
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		key = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

func (c *apiClient) snapshot() {
	stream := must(pb.NewMaintenanceClient(c.ActiveConnection()).Snapshot(context.Background(), &pb.SnapshotRequest{}))
	for _, err := stream.Recv(); err != io.EOF; _, err = stream.Recv() {
		must(0, err)
	}
}

func (c *apiClient) count(prefix string) int64 {
	return must(c.Get(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
}

func (c *apiClient) get(key string, options ...clientv3.OpOption) *clientv3.GetResponse {
	response := must(c.Get(context.Background(), key, options...))
	c.record(response.Count)
	for _, kv := range response.Kvs {
		c.recordKV(kv)
	}
	return response
}

func (c *apiClient) recordKV(kv *mvccpb.KeyValue) {
	c.checksum = crc32.Update(c.checksum, crc32.IEEETable, kv.Key)
	c.checksum = crc32.Update(c.checksum, crc32.IEEETable, kv.Value)
	c.record(kv.Version)
}

func (c *apiClient) record(number int64) {
	c.checksum = crc32.Update(c.checksum, crc32.IEEETable, binary.AppendVarint(nil, number))
}
