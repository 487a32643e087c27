package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	basePort        = 24000
	recoveryTimeout = 2 * time.Minute
)

type member struct {
	name                                string
	clientPort, peerPort, failpointPort int
	gid                                 int // identifies the member's packets in firewall rules
	readReplica                         bool
	process                             *os.Process
	exited                              chan struct{}
	client                              *clientv3.Client // for requests that are not part of the history
}

type cluster struct {
	dir          string
	members      []*member // the voters, and then the read replicas
	bootstrapped bool
}

func url(port int) string { return fmt.Sprintf("http://127.0.0.1:%d", port) }

func newCluster(dir string) (*cluster, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err = errors.Join(os.Mkdir(dir, 0o755), os.Mkdir(filepath.Join(dir, "applied"), 0o755)); err != nil {
		return nil, err
	}
	reconnect := grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1, MaxDelay: 200 * time.Millisecond},
		MinConnectTimeout: 10 * time.Second,
	})
	c := &cluster{dir: dir}
	for i := range *voters + *readReplicas {
		port := basePort + 3*i
		m := &member{name: fmt.Sprint("m", i), clientPort: port, peerPort: port + 1, failpointPort: port + 2, gid: 5000 + i, readReplica: i >= *voters}
		m.client, err = clientv3.New(clientv3.Config{Endpoints: []string{url(port)}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{reconnect}})
		if err != nil {
			return nil, err
		}
		c.members = append(c.members, m)
	}
	return c, nil
}

func (c *cluster) dataDir(m *member) string { return filepath.Join(c.dir, "data", m.name) }

func (c *cluster) logFile(m *member) string { return filepath.Join(c.dir, m.name+".log") }

func (c *cluster) endpoints() (endpoints []string) {
	for _, m := range c.members {
		endpoints = append(endpoints, url(m.clientPort))
	}
	return endpoints
}

func (c *cluster) without(absent ...*member) []*member {
	return slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return slices.Contains(absent, m) })
}

// start launches these members, and waits until all members of the cluster serve.
func (c *cluster) start(ctx context.Context, members ...*member) error {
	for _, m := range members {
		if err := c.launch(m); err != nil {
			return err
		}
	}
	c.bootstrapped = true
	return c.awaitServing(ctx)
}

func (c *cluster) launch(m *member) error {
	var initialCluster []string
	for _, voter := range c.members[:*voters] {
		initialCluster = append(initialCluster, voter.name+"="+url(voter.peerPort))
	}
	cmd := exec.Command(*server, "--name="+m.name, "--data-dir="+c.dataDir(m), "--initial-cluster="+strings.Join(initialCluster, ","),
		"--listen-client-urls="+url(m.clientPort), "--advertise-client-urls="+url(m.clientPort),
		"--listen-peer-urls="+url(m.peerPort), "--initial-advertise-peer-urls="+url(m.peerPort),
		"--snapshot-count=100", "--snapshot-catchup-entries=100", "--watch-progress-notify-interval=100ms",
		fmt.Sprint("--autopilot=", *autopilot), fmt.Sprint("--read-replica=", m.readReplica))
	if c.bootstrapped {
		cmd.Args = append(cmd.Args, "--initial-cluster-state=existing")
	}
	cmd.Env = append(os.Environ(), fmt.Sprint("GOFAIL_HTTP=127.0.0.1:", m.failpointPort),
		"TIDEMARK_JVM_FLAGS="+os.Getenv("TIDEMARK_JVM_FLAGS")+" -Dtidemark.applied.dump="+filepath.Join(c.dir, "applied"))
	out, err := os.OpenFile(c.logFile(m), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Gid: uint32(m.gid), NoSetGroups: true}}
	if err = cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	m.process, m.exited = cmd.Process, exited
	go func() {
		_ = cmd.Wait() // most members end by a signal
		close(exited)
	}()
	return nil
}

func (c *cluster) awaitServing(ctx context.Context) error {
	for _, m := range c.members {
		err := retry(ctx, func(ctx context.Context) error {
			_, err := m.client.Get(ctx, "health")
			return err
		})
		if err != nil {
			return fmt.Errorf("%s does not serve: %w", m.name, err)
		}
	}
	return nil
}

// awaitRevisions waits for a number of writes, so that a history has the same size on a busy machine.
func (c *cluster) awaitRevisions(ctx context.Context, count int64, absent ...*member) error {
	var target int64
	return retry(ctx, func(ctx context.Context) error {
		response, err := c.without(absent...)[0].client.Get(ctx, "health")
		if err != nil {
			return err
		}
		if target == 0 {
			target = response.Header.Revision + count
		}
		if missing := target - response.Header.Revision; missing > 0 {
			return fmt.Errorf("writes have stalled, with %d revisions to go", missing)
		}
		return nil
	})
}

func (c *cluster) leader(ctx context.Context, absent ...*member) (leader *member, term uint64, err error) {
	err = retry(ctx, func(ctx context.Context) error {
		for _, m := range c.without(absent...) {
			if status, err := m.client.Status(ctx, url(m.clientPort)); err == nil && status.Leader == status.Header.MemberId {
				leader, term = m, status.RaftTerm
				return nil
			}
		}
		return errors.New("no leader")
	})
	return leader, term, err
}

// lookUp returns the ID under which the cluster lists the peer URL of m, or 0.
func (c *cluster) lookUp(ctx context.Context, m *member) (id uint64, learner bool, err error) {
	list, err := c.without(m)[0].client.MemberList(ctx)
	if err != nil {
		return 0, false, err
	}
	for _, listed := range list.Members {
		if slices.Contains(listed.PeerURLs, url(m.peerPort)) {
			return listed.ID, listed.IsLearner, nil
		}
	}
	return 0, false, nil
}

func (c *cluster) compareHashes(ctx context.Context, revision int64) error {
	hashes := map[string][]string{}
	for _, m := range c.members {
		err := retry(ctx, func(ctx context.Context) error {
			response, err := m.client.HashKV(ctx, url(m.clientPort), revision)
			if err == nil {
				hash := fmt.Sprintf("%d compacted at %d", response.Hash, response.CompactRevision)
				hashes[hash] = append(hashes[hash], m.name)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("cannot get the hash of %s: %w", m.name, err)
		}
	}
	if len(hashes) != 1 {
		return fmt.Errorf("the hashes differ: %v", hashes)
	}
	return nil
}

func (m *member) stop(signal syscall.Signal) error {
	if err := m.process.Signal(signal); err != nil {
		return fmt.Errorf("%s: %w", m.name, err)
	}
	return m.awaitExit()
}

func (m *member) awaitExit() error {
	select {
	case <-m.exited:
		return nil
	case <-time.After(recoveryTimeout):
		return fmt.Errorf("%s has not exited", m.name)
	}
}

func (c *cluster) close() {
	for _, m := range c.members {
		m.client.Close()
		if m.process != nil {
			_ = m.stop(syscall.SIGKILL) // it may have exited already
		}
	}
}

func retry(ctx context.Context, attempt func(context.Context) error) (err error) {
	for deadline := time.Now().Add(recoveryTimeout); time.Now().Before(deadline); time.Sleep(250 * time.Millisecond) {
		attemptCtx, cancel := context.WithTimeout(ctx, 3*time.Second)
		err = attempt(attemptCtx)
		cancel()
		if err == nil {
			return nil
		}
	}
	return err
}
