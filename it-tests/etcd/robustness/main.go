// Command robustness runs the traffic of etcd's robustness suite against a Tidemark cluster while it injects faults,
// and then checks the recorded history with etcd's validators: linearizability, the watch guarantees and reads at
// past revisions. It also compares the members' hashes and applied entries. scripts/robustness runs it.
//
// One run records one history, and prints a summary. The exit code is 0 only if every check ran and passed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

const (
	revisionsBetweenFaults = 150
	linearizationTimeout   = 5 * time.Minute
)

var (
	server       = flag.String("server", "scripts/tidemark", "the program that runs a member")
	dir          = flag.String("dir", "", "a new directory for the members' data and logs, and for the history")
	voters       = flag.Int("voters", 3, "the number of voting members")
	readReplicas = flag.Int("read-replicas", 0, "the number of read replicas, which serve clients too; needs -autopilot")
	autopilot    = flag.Bool("autopilot", false, "start the members with --autopilot")
	trafficName  = flag.String("traffic", "", "one of "+names(traffics))
	faultNames   = flag.String("faults", "", "the faults to inject in turn, separated by commas: "+names(faults))
	largeValues  = flag.Bool("large-values", false, "pad the values to between 32 B and 32 KiB")
	selfTest     = flag.Bool("self-test", false, "also require the validators to reject corrupted copies of the history")
	validateOnly = flag.Bool("validate-only", false, "validate the history in -dir again")
)

var traffics = map[string]traffic.Traffic{
	"EtcdPut":                traffic.EtcdPut,
	"EtcdPutDeleteLease":     traffic.EtcdPutDeleteLease,
	"EtcdDelete":             traffic.EtcdDelete,
	"Kubernetes":             traffic.Kubernetes,
	"KubernetesCreateDelete": traffic.KubernetesCreateDelete,
}

func names[V any](byName map[string]V) string {
	return strings.Join(slices.Sorted(maps.Keys(byName)), ", ")
}

func main() {
	flag.Parse()
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	// etcd's deadlines of 200 and 500 ms would fail most requests to a JVM that has just started.
	traffic.RequestTimeout, traffic.WatchTimeout = time.Second, time.Second
	if *largeValues {
		registerPaddingCodec()
	}
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	load, ok := traffics[*trafficName]
	if !ok || *dir == "" {
		return errors.New("-dir and -traffic are required; see -help")
	}
	lg, err := zap.NewDevelopment(zap.IncreaseLevel(zap.ErrorLevel), zap.AddStacktrace(zap.FatalLevel))
	if err != nil {
		return err
	}
	if !*validateOnly {
		if err = record(ctx, lg, load); err != nil {
			return err
		}
	}
	h, err := loadHistory()
	if err != nil {
		return err
	}
	summary := h.String()
	if err = h.validate(lg, load); err != nil {
		return err
	}
	if *selfTest {
		if err = requireRejections(load); err != nil {
			return err
		}
	}
	fmt.Println(summary)
	return nil
}

// record starts a cluster, injects the faults under traffic, and saves the clients' reports in etcd's format.
func record(ctx context.Context, lg *zap.Logger, load traffic.Traffic) error {
	schedule := strings.Split(*faultNames, ",")
	for _, name := range schedule {
		if faults[name] == nil {
			return fmt.Errorf("unknown fault %q; see -help", name)
		}
	}
	c, err := newCluster(*dir)
	if err != nil {
		return err
	}
	defer c.close()
	if err = c.start(ctx, c.members...); err != nil {
		return err
	}
	reports, err := withTraffic(ctx, lg, c, load, func() error {
		for _, name := range schedule {
			if err := c.awaitRevisions(ctx, revisionsBetweenFaults); err != nil {
				return err
			}
			if err := c.inject(ctx, name); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return c.awaitRevisions(ctx, revisionsBetweenFaults)
	})
	if err != nil {
		return err
	}
	detail := &report.TrafficDetail{ExpectUniqueRevision: load.ExpectUniqueRevision()}
	saved, err := report.NewTestReport(lg, filepath.Join(*dir, "history"), nil, detail)
	if err != nil {
		return err
	}
	saved.SetClientReports(reports)
	return errors.Join(saved.SaveEtcdData(), c.compareHashes(ctx, report.OperationsMaxRevision(reports)))
}

// A history is what the clients observed, and the writes in the order of the Raft log.
type history struct {
	reports   []report.ClientReport
	persisted []model.EtcdRequest
}

func loadHistory() (h history, err error) {
	if h.reports, err = report.LoadClientReports(filepath.Join(*dir, "history")); err == nil {
		h.persisted, err = persistedRequests(filepath.Join(*dir, "applied"), h.reports)
	}
	return h, err
}

// validate runs etcd's validators. It modifies the reports.
func (h history) validate(lg *zap.Logger, load traffic.Traffic) error {
	dropIneffectiveWrites(h.reports, h.persisted)
	narrowCalls(h.reports, h.persisted)
	config := validate.Config{ExpectRevisionUnique: load.ExpectUniqueRevision()}
	result := validate.ValidateAndReturnVisualize(lg, config, h.reports, h.persisted, linearizationTimeout)
	if err := result.Error(); err != nil {
		if result.Linearization.Error() != nil {
			err = errors.Join(err, result.Linearization.Visualize(lg, filepath.Join(*dir, "history.html")))
		}
		return err
	}
	if result.Watch.Status != validate.Success || result.Serializable.Status != validate.Success {
		return errors.New("not every validator has run")
	}
	return nil
}

func (h history) String() string {
	var requests, failed, watches, events int
	for _, r := range h.reports {
		requests, watches, events = requests+len(r.KeyValue), watches+len(r.Watch), events+r.WatchEventCount()
		for _, op := range r.KeyValue {
			if op.Output.(model.MaybeEtcdResponse).Error != "" {
				failed++
			}
		}
	}
	return fmt.Sprintf("%d requests (%d with errors), %d revisions, %d watches, %d events",
		requests, failed, report.OperationsMaxRevision(h.reports), watches, events)
}
