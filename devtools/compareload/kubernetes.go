package main

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"log"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	deploymentPrefix   = "/registry/deployments/"
	deployments        = 5000
	deploymentBytes    = 4096
	controllers        = 64
	compactionInterval = 3 * time.Second
)

func kubernetes(duration time.Duration, endpoints []string) {
	ctx, client := context.Background(), connect(endpoints...)
	// The last mod revision seen for each key, as in an API server's cache; 0 if it is absent.
	var modRevisions [deployments]atomic.Int64
	list := must(client.Get(ctx, deploymentPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly()))
	for _, kv := range list.Kvs {
		modRevisions[must(strconv.Atoi(string(kv.Key[len(deploymentPrefix):])))].Store(kv.ModRevision)
	}

	var updates, events atomic.Int64
	for _, endpoint := range endpoints {
		go countEvents(connect(endpoint), list.Header.Revision+1, &events)
	}
	go compactPeriodically(client)

	var running sync.WaitGroup
	began := time.Now()
	for range controllers {
		running.Go(func() {
			value := make([]byte, deploymentBytes)
			for time.Since(began) < duration {
				i := rand.IntN(deployments)
				cryptorand.Read(value[:len(value)/2])
				modRevisions[i].Store(guardedUpdate(client, deploymentPrefix+strconv.Itoa(i), string(value), modRevisions[i].Load()))
				updates.Add(1)
			}
		})
	}
	running.Wait()
	// The events are part of the work, so the run lasts until the last one has arrived.
	for events.Load() < updates.Load()*int64(len(endpoints)) {
		time.Sleep(time.Millisecond)
	}
	fmt.Printf("%.1f\n", float64(updates.Load())/time.Since(began).Seconds())
}

// guardedUpdate retries with the current mod revision after a conflict, and returns the new one.
func guardedUpdate(client *clientv3.Client, key, value string, modRevision int64) int64 {
	for {
		response := must(client.Txn(context.Background()).
			If(clientv3.Compare(clientv3.ModRevision(key), "=", modRevision)).
			Then(clientv3.OpPut(key, value)).
			Else(clientv3.OpGet(key)).
			Commit())
		if response.Succeeded {
			return response.Header.Revision
		}
		modRevision = response.Responses[0].GetResponseRange().Kvs[0].ModRevision
	}
}

func countEvents(client *clientv3.Client, revision int64, events *atomic.Int64) {
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(revision)}
	for response := range client.Watch(context.Background(), deploymentPrefix, options...) {
		must(0, response.Err())
		events.Add(int64(len(response.Events)))
	}
	log.Fatal("the watch has ended")
}

// compactPeriodically compacts to the revision that was current one interval earlier.
func compactPeriodically(client *clientv3.Client) {
	ctx := context.Background()
	time.Sleep(compactionInterval / 2)
	for {
		revision := must(client.Get(ctx, deploymentPrefix)).Header.Revision
		time.Sleep(compactionInterval)
		must(client.Compact(ctx, revision))
	}
}
