// Command recoveryload is the client of the restart, failover and storm rows of scripts/compare.
// It uses etcd's Go client, whose load balancing and retries decide what an application notices.
//
//	recoveryload steady ENDPOINT...
//
// sends 100 puts and 100 gets of 4 KiB per second, and watches the keys. Each line on stdin ends
// a window, and is echoed with the results of the requests that began in that window.
//
//	recoveryload storm ENDPOINT STREAMS WATCHERS
//
// resumes WATCHERS watchers on each of STREAMS connections, one after the other as etcd's client
// does. Each has missed one event of the last 3,000 revisions. Another client keeps writing.
//
// The results are four numbers: the p50 and p99 latencies of puts, the number of failed requests,
// and the longest time without a successful put or the duration of the storm. Times are in ms.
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
)

const (
	requestTimeout  = 15 * time.Second
	steadyInterval  = 5 * time.Millisecond
	steadyKeys      = 2000
	missedRevisions = 3000
)

func main() {
	switch args := os.Args[1:]; {
	case len(args) > 1 && args[0] == "steady":
		steady(connect(args[1:]...))
	case len(args) == 4 && args[0] == "storm":
		storm(args[1], must(strconv.Atoi(args[2])), must(strconv.Atoi(args[3])))
	default:
		log.Fatal("usage: recoveryload steady ENDPOINT... | storm ENDPOINT STREAMS WATCHERS")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints}))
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

func (w *window) print(name string, duration time.Duration) {
	if len(w.latencies) == 0 {
		log.Fatalf("no put succeeded in %q", name)
	}
	slices.Sort(w.latencies)
	percentile := func(p int) float64 { return w.latencies[len(w.latencies)*p/100].Seconds() * 1000 }
	fmt.Printf("%s: %.1f %.1f %d %d\n", name, percentile(50), percentile(99), w.failures, duration.Milliseconds())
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
				ended.print(name, ended.longestGap)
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
	var clients sync.WaitGroup
	const writers = 30
	for offset := range writers {
		clients.Go(func() {
			for i := offset; i < max(missedRevisions, watchers); i += writers {
				must(writer.Put(ctx, stormKey(i), value))
			}
		})
	}
	clients.Wait()

	began, done := time.Now(), make(chan time.Duration)
	for range streams {
		clients.Go(func() { resume(connect(endpoint), watchers, first) })
	}
	go func() {
		clients.Wait()
		done <- time.Since(began)
	}()
	for puts := new(window); ; {
		puts.do(writer, clientv3.OpPut("/other", value), time.Now())
		select {
		case took := <-done:
			puts.print("storm", took)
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
		events += len(response.Events)
	}
}
