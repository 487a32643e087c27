// Command compareload generates the loads of scripts/compare that etcd's benchmark tool lacks.
// It works with any server of etcd's v3 API. scripts/tools builds it with the modules that
// it-tests/etcd/go.mod pins.
//
//	compareload kubernetes DURATION ENDPOINT...
//
// updates 5,000 objects of 4 KiB from 64 clients as an API server does, watches them on every
// endpoint, and compacts every three seconds. It prints the updates per second.
//
//	compareload steady ENDPOINT...
//
// sends 100 puts and 100 gets of 4 KiB per second, and watches the keys. Each line on stdin ends
// a window, and is echoed with the results of the requests that began in that window: the p50 and
// p99 latencies of puts, the number of failed requests, and the longest time without a successful
// put, in ms. It uses etcd's Go client, whose load balancing and retries decide what an application notices.
//
//	compareload watch FLAGS
//
// watches one prefix, and checks every watcher's events. Nothing else may write to the cluster.
// It prints the member's CPU time per event in µs, and the p99 time from a put to its event in ms,
// or 0 if the puts came first.
//
//	compareload storm ENDPOINT STREAMS WATCHERS
//
// resumes WATCHERS watchers on each of STREAMS connections, one after the other as etcd's client
// does. Each has missed one event of the last 3,000 revisions. Another client keeps writing.
// It prints the duration in seconds and the p99 latency of the puts in ms.
//
//	compareload api OPERATION ENDPOINT OBJECTS DURATION
//
// runs a list for DURATION, or a bulk operation once. The first operation on a new member must be
// create or fill, and OBJECTS a multiple of 1,000. It prints the time per operation in ms, and a
// checksum of the responses, which is the same for servers that ran the same operations.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	requestTimeout  = 15 * time.Second
	steadyInterval  = 5 * time.Millisecond
	steadyKeys      = 2000
	missedRevisions = 3000
)

func main() {
	switch args := os.Args[1:]; {
	case len(args) > 2 && args[0] == "kubernetes":
		kubernetes(must(time.ParseDuration(args[1])), args[2:])
	case len(args) > 1 && args[0] == "steady":
		steady(connect(args[1:]...))
	case len(args) == 4 && args[0] == "storm":
		storm(args[1], must(strconv.Atoi(args[2])), must(strconv.Atoi(args[3])))
	case len(args) > 1 && args[0] == "watch":
		must(0, watchFlags.Parse(args[1:]))
		watch()
	case len(args) == 5 && args[0] == "api":
		api(args[1], args[2], must(strconv.Atoi(args[3])), must(time.ParseDuration(args[4])))
	default:
		log.Fatal("usage: compareload kubernetes DURATION ENDPOINT... | steady ENDPOINT... | watch FLAGS" +
			" | storm ENDPOINT STREAMS WATCHERS | api OPERATION ENDPOINT OBJECTS DURATION")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()}))
}

// concurrently calls task with 0 to count-1, and waits for all calls.
func concurrently(count, goroutines int, task func(int)) {
	var running sync.WaitGroup
	for offset := range goroutines {
		running.Go(func() {
			for i := offset; i < count; i += goroutines {
				task(i)
			}
		})
	}
	running.Wait()
}

func percentileMillis(latencies []time.Duration, percent int) float64 {
	slices.Sort(latencies)
	return latencies[len(latencies)*percent/100].Seconds() * 1000
}

// window collects the results of the requests that began in one period.
type window struct {
	pending sync.WaitGroup

	mu         sync.Mutex
	latencies  []time.Duration
	failures   int
	lastPut    time.Time
	longestGap time.Duration
}

func (w *window) do(client *clientv3.Client, op clientv3.Op, due time.Time) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	_, err := client.Do(ctx, op)
	w.mu.Lock()
	defer w.mu.Unlock()
	if now := time.Now(); err != nil {
		w.failures++
	} else if op.IsPut() {
		w.latencies = append(w.latencies, now.Sub(due))
		w.longestGap = max(w.longestGap, now.Sub(w.lastPut))
		w.lastPut = now
	}
}

func (w *window) print(name string) {
	if len(w.latencies) == 0 {
		w.latencies, w.longestGap = []time.Duration{requestTimeout}, time.Since(w.lastPut)
	}
	p50, p99 := percentileMillis(w.latencies, 50), percentileMillis(w.latencies, 99)
	fmt.Printf("%s: %.1f %.1f %d %d\n", name, p50, p99, w.failures, w.longestGap.Milliseconds())
}

func steady(client *clientv3.Client) {
	go func() {
		for range client.Watch(context.Background(), "/steady/", clientv3.WithPrefix(), clientv3.WithPrevKV()) {
		}
	}()
	names := make(chan string)
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			names <- lines.Text()
		}
		os.Exit(0)
	}()

	current := &window{lastPut: time.Now()}
	value := make([]byte, 4096)
	for i, due := 0, time.Now(); ; i, due = i+1, due.Add(steadyInterval) {
		select {
		case name := <-names:
			ended := current
			current = &window{lastPut: time.Now()}
			go func() {
				ended.pending.Wait()
				ended.print(name)
			}()
		case <-time.After(time.Until(due)):
		}
		key := fmt.Sprintf("/steady/%d", i/2%steadyKeys)
		op := clientv3.OpGet(key)
		if i%2 == 1 {
			rand.Read(value[:len(value)/2])
			op = clientv3.OpPut(key, string(value))
		}
		w := current
		w.pending.Go(func() { w.do(client, op, due) })
	}
}

func storm(endpoint string, streams, watchers int) {
	ctx, writer, value := context.Background(), connect(endpoint), string(make([]byte, 256))
	first := must(writer.Get(ctx, "/storm/")).Header.Revision + 1
	concurrently(max(missedRevisions, watchers), 32, func(i int) { must(writer.Put(ctx, stormKey(i), value)) })

	began, done := time.Now(), make(chan time.Duration)
	go func() {
		concurrently(streams, streams, func(int) { resume(connect(endpoint), watchers, first) })
		done <- time.Since(began)
	}()
	var latencies []time.Duration
	for {
		sent := time.Now()
		must(writer.Put(ctx, "/other", value))
		latencies = append(latencies, time.Since(sent))
		select {
		case took := <-done:
			fmt.Printf("%.2f %.1f\n", took.Seconds(), percentileMillis(latencies, 99))
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}

func stormKey(i int) string {
	return fmt.Sprintf("/storm/%d", i)
}

// resume returns when each watcher has its event. It bypasses the client's watch API, which would
// need a goroutine for each watcher.
func resume(client *clientv3.Client, watchers int, revision int64) {
	stream := must(pb.NewWatchClient(client.ActiveConnection()).Watch(context.Background()))
	received := make([]bool, watchers)
	for created, events, sent := 0, 0, 0; events < watchers; {
		if sent == created && sent < watchers {
			create := &pb.WatchCreateRequest{Key: []byte(stormKey(sent)), StartRevision: revision}
			must(0, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}))
			sent++
		}
		response := must(stream.Recv())
		if response.Canceled {
			log.Fatal("the watcher was canceled: ", response.CancelReason)
		}
		if response.Created {
			created++
		}
		for _, event := range response.Events {
			id := int(response.WatchId)
			if received[id] || string(event.Kv.Key) != stormKey(id) {
				log.Fatalf("watcher %d: unexpected event %v", id, event)
			}
			received[id] = true
			events++
		}
	}
}
