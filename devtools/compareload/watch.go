package main

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

var (
	watchFlags = flag.NewFlagSet("watch", flag.ExitOnError)
	leader     = watchFlags.String("leader", "", "endpoint that receives the puts")
	member     = watchFlags.String("member", "", "endpoint that serves the watchers")
	pid        = watchFlags.Int("pid", 0, "process that serves the watchers")
	conns      = watchFlags.Int("conns", 1, "connections, each with one stream")
	perStream  = watchFlags.Int("watchers", 1, "watchers per stream")
	prevKV     = watchFlags.Bool("prev-kv", false, "ask for previous values")
	valueBytes = watchFlags.Int("value-bytes", 256, "size of a value, half of which is random")
	puts       = watchFlags.Int("puts", 0, "number of puts")
	rate       = watchFlags.Int("rate", 0, "puts per second; with 0, the puts come first and the watchers catch up")
	slow       = watchFlags.Int("slow", 0, "further connections, whose watchers read two responses per second and are not measured")
	churnFor   = watchFlags.Duration("churn", 0, "instead, create and cancel watchers for this long")

	watchPrefix = "/watch/" + rand.Text()[:20] + "/"
	origin      = time.Now()
)

const watchKeys = 1000

// Field numbers of WatchResponse, Event and KeyValue.
const (
	fieldWatchID, fieldCreated, fieldCanceled, fieldEvents = 2, 3, 4, 11
	fieldKV, fieldPrevKV                                   = 2, 3
	fieldModRevision, fieldValue                           = 3, 5
)

func watch() {
	ctx, writer := context.Background(), connect(*leader)
	// A value begins with the time at which its put was due.
	put := func(i int, due time.Time) {
		value := make([]byte, *valueBytes)
		rand.Read(value[:len(value)/2])
		binary.BigEndian.PutUint64(value, uint64(due.Sub(origin)))
		must(writer.Put(ctx, watchKey(i), string(value)))
	}
	if *prevKV {
		concurrently(watchKeys, 128, func(i int) { put(i, origin) })
	}
	first := must(writer.Get(ctx, watchPrefix)).Header.Revision + 1
	if *rate == 0 && *puts > 0 {
		concurrently(*puts, 128, func(i int) { put(i, origin) })
		time.Sleep(time.Second)
	}
	must(connect(*member).Get(ctx, watchPrefix)) // Waits until the member has applied the puts.
	streams := make([]*watchStream, *conns)
	for i := range streams {
		streams[i] = openStream()
	}
	create := &pb.WatchCreateRequest{
		Key: []byte(watchPrefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(watchPrefix)), StartRevision: first, PrevKv: *prevKV}
	for range *slow {
		// A growing window would let the client's transport take all the events.
		s := openStream(grpc.WithStaticStreamWindowSize(64 << 10))
		s.create(create)
		go func() {
			for range time.Tick(time.Second / 2) {
				s.next()
			}
		}()
	}

	var running, created sync.WaitGroup
	memberCPU := cpuMicros(*pid)
	for _, s := range streams {
		if *churnFor > 0 {
			running.Go(s.churn)
			continue
		}
		created.Add(*perStream)
		running.Go(func() { s.receive(first, &created) })
		running.Go(func() {
			for range *perStream {
				s.create(create)
			}
		})
	}
	if *rate > 0 {
		created.Wait()
		time.Sleep(time.Second)
		memberCPU = cpuMicros(*pid)
		for i, began := 0, time.Now(); i < *puts; i++ {
			due := began.Add(time.Duration(i) * time.Second / time.Duration(*rate))
			time.Sleep(time.Until(due))
			running.Go(func() { put(i, due) })
		}
	}
	running.Wait()
	printWatchResults(streams, cpuMicros(*pid)-memberCPU)
}

func printWatchResults(streams []*watchStream, memberCPU float64) {
	var count, p99 float64
	var latencies []time.Duration
	for _, s := range streams {
		count += float64(s.count)
		latencies = append(latencies, s.latencies...)
	}
	if len(latencies) > 0 {
		p99 = percentileMillis(latencies, 99)
	}
	fmt.Printf("%.3f %.1f\n", memberCPU/count, p99)
}

func watchKey(i int) string {
	return watchPrefix + strconv.Itoa(i%watchKeys)
}

// cpuMicros returns the user and system time of a process, which Linux counts in ticks of 10 ms.
func cpuMicros(pid int) float64 {
	stat := string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))))
	columns := strings.Fields(stat[strings.LastIndex(stat, ")")+2:])
	return float64(must(strconv.Atoi(columns[11]))+must(strconv.Atoi(columns[12]))) * 10_000
}

type watchStream struct {
	grpc.ClientStream
	count     int // Events received, or watchers created and canceled.
	latencies []time.Duration
}

func openStream(options ...grpc.DialOption) *watchStream {
	conn := must(grpc.NewClient(*member, append(options, grpc.WithTransportCredentials(insecure.NewCredentials()))...))
	stream, err := pb.NewWatchClient(conn).Watch(context.Background(), grpc.ForceCodec(rawCodec{}), grpc.MaxCallRecvMsgSize(1<<30))
	return &watchStream{ClientStream: must(stream, err)}
}

func (s *watchStream) create(request *pb.WatchCreateRequest) {
	must(0, s.SendMsg(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}))
}

func (s *watchStream) next() (response message) {
	must(0, s.RecvMsg(&response))
	return response
}

func (s *watchStream) churn() {
	for began := time.Now(); time.Since(began) < *churnFor; s.count++ {
		id := int64(s.count + 1)
		s.create(&pb.WatchCreateRequest{Key: []byte(watchKey(s.count)), WatchId: id})
		created := s.next()
		must(0, s.SendMsg(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: id}}}))
		canceled := s.next()
		if created.get(fieldCreated).varint == 0 || created.get(fieldWatchID).varint != id ||
			canceled.get(fieldCanceled).varint == 0 || canceled.get(fieldWatchID).varint != id {
			log.Fatalf("watcher %d: unexpected responses %q and %q", id, created, canceled)
		}
	}
}

// receive returns when each watcher has had every revision from first on, once and in order.
func (s *watchStream) receive(first int64, created *sync.WaitGroup) {
	received := make([]int64, *perStream)
	for total := *puts * len(received); s.count < total; {
		response := s.next()
		id, now := response.get(fieldWatchID).varint, time.Since(origin)
		for f := range response.fields {
			switch f.number {
			case fieldCreated:
				created.Done()
			case fieldCanceled:
				log.Fatalf("watcher %d was canceled: %q", id, response)
			case fieldEvents:
				kv := f.bytes.get(fieldKV).bytes
				value, hasPrev := kv.get(fieldValue).bytes, f.bytes.get(fieldPrevKV).bytes != nil
				if kv.get(fieldModRevision).varint != first+received[id] || len(value) != *valueBytes || hasPrev != *prevKV {
					log.Fatalf("watcher %d: expected the put of revision %d, got %q", id, first+received[id], f.bytes)
				}
				received[id]++
				s.count++
				if *rate > 0 {
					s.latencies = append(s.latencies, now-time.Duration(binary.BigEndian.Uint64(value)))
				}
			}
		}
	}
}

// rawCodec leaves responses serialized, so that decoding them does not take the member's CPU time.
type rawCodec struct{}

func (rawCodec) Name() string                    { return "proto" }
func (rawCodec) Marshal(v any) ([]byte, error)   { return proto.Marshal(v.(proto.Message)) }
func (rawCodec) Unmarshal(b []byte, v any) error { *v.(*message) = b; return nil }

// message is a serialized message with only varint and length-delimited fields.
type message []byte

type field struct {
	number protowire.Number
	varint int64
	bytes  message
}

func (m message) fields(yield func(field) bool) {
	for len(m) > 0 {
		number, kind, tagSize := protowire.ConsumeTag(m)
		varint, size := protowire.ConsumeVarint(m[tagSize:])
		f := field{number: number, varint: int64(varint)}
		if m = m[tagSize+size:]; kind == protowire.BytesType {
			f.bytes, m = m[:varint], m[varint:]
		}
		if !yield(f) {
			return
		}
	}
}

func (m message) get(number protowire.Number) field {
	for f := range m.fields {
		if f.number == number {
			return f
		}
	}
	return field{}
}
