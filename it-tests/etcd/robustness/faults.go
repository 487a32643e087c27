package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// outage is the duration of a pause or a partition: several election timeouts.
const outage = 4 * time.Second

// A fault returns when the cluster has recovered from it.
type fault func(ctx context.Context, c *cluster, leader, follower *member) error

// A memberFault is a fault of one member.
type memberFault func(ctx context.Context, c *cluster, m *member) error

var faults = map[string]fault{
	"kill-leader":      ofLeader(restart(syscall.SIGKILL)),
	"kill-follower":    ofFollower(restart(syscall.SIGKILL)),
	"kill-replica":     ofReplica(restart(syscall.SIGKILL)),
	"stop-leader":      ofLeader(restart(syscall.SIGTERM)),
	"pause-leader":     ofLeader(pause),
	"pause-follower":   ofFollower(pause),
	"isolate-leader":   ofLeader(isolate),
	"isolate-follower": ofFollower(isolate),
	"isolate-replica":  ofReplica(isolate),
	"panic-apply":      ofLeader(panicAt("afterApplyOneEntryNormal")),
	"panic-append":     ofLeader(panicAt("raftBeforeLeaderAppend")),
	"panic-compact":    ofFollower(panicAt("compactAfterCommitScheduledCompact")),
	"panic-checkpoint": ofFollower(panicAt("checkpointBeforePublish")),
	"install-killed":   ofFollower(installAfterKill),
	"install-follower": ofFollower(installAfterIsolation),
	"install-leader":   ofLeader(installAfterIsolation),
	"install-replica":  ofReplica(installAfterIsolation),
	"replace-follower": ofFollower(replace),
	"replace-leader":   ofLeader(replace),
	"wipe-follower":    ofFollower(wipe),
	"wipe-leader":      ofLeader(wipe),
	"wipe-replica":     ofReplica(wipe),
	"reject-leader":    rejectLeader,
	"reject-one-link":  rejectOneLink,
	"strand-replica":   strandReplica,
	"kill-all":         killAll,
	"defragment":       defragment,
	// These need five voters.
	"kill-two":         killTwo,
	"kill-two-leaders": killTwoLeaders,
	"split":            split,
}

func (c *cluster) inject(ctx context.Context, name string) error {
	leader, term, err := c.leader(ctx)
	if err != nil {
		return err
	}
	follower := c.members[(slices.Index(c.members, leader)+1+rand.IntN(*voters-1))%*voters]
	log.Printf("%s: the leader is %s in term %d; the chosen follower is %s", name, leader.name, term, follower.name)
	return faults[name](ctx, c, leader, follower)
}

func ofLeader(f memberFault) fault {
	return func(ctx context.Context, c *cluster, leader, _ *member) error { return f(ctx, c, leader) }
}

func ofFollower(f memberFault) fault {
	return func(ctx context.Context, c *cluster, _, follower *member) error { return f(ctx, c, follower) }
}

func ofReplica(f memberFault) fault {
	return func(ctx context.Context, c *cluster, _, _ *member) error { return f(ctx, c, c.members[*voters]) }
}

func restart(signal syscall.Signal) memberFault {
	return func(ctx context.Context, c *cluster, m *member) error {
		if err := m.stop(signal); err != nil {
			return err
		}
		return c.start(ctx, m)
	}
}

func killAll(ctx context.Context, c *cluster, _, _ *member) (err error) {
	for _, m := range c.members {
		err = errors.Join(err, m.process.Kill())
	}
	for _, m := range c.members {
		err = errors.Join(err, m.awaitExit())
	}
	if err != nil {
		return err
	}
	return c.start(ctx, c.members...)
}

// killTwo kills the leader and a follower. The other three voters must make progress.
func killTwo(ctx context.Context, c *cluster, leader, follower *member) error {
	if err := errors.Join(leader.stop(syscall.SIGKILL), follower.stop(syscall.SIGKILL)); err != nil {
		return err
	}
	if err := c.awaitRevisions(ctx, 50, leader, follower); err != nil {
		return err
	}
	return c.start(ctx, leader, follower)
}

// killTwoLeaders kills the leader, and its successor as soon as there is one.
func killTwoLeaders(ctx context.Context, c *cluster, leader, _ *member) error {
	if err := leader.stop(syscall.SIGKILL); err != nil {
		return err
	}
	successor, _, err := c.leader(ctx, leader)
	if err != nil {
		return err
	}
	if err = successor.stop(syscall.SIGKILL); err != nil {
		return err
	}
	if err = c.awaitRevisions(ctx, 50, leader, successor); err != nil {
		return err
	}
	return c.start(ctx, leader, successor)
}

func pause(ctx context.Context, c *cluster, m *member) error {
	if err := m.process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	time.Sleep(outage)
	if err := m.process.Signal(syscall.SIGCONT); err != nil {
		return err
	}
	return c.awaitServing(ctx)
}

func panicAt(failpoint string) memberFault {
	return func(ctx context.Context, c *cluster, m *member) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPut, url(m.failpointPort)+"/"+failpoint, strings.NewReader("panic"))
		if err != nil {
			return err
		}
		// The member may exit before it responds.
		if response, err := http.DefaultClient.Do(request); err == nil {
			response.Body.Close()
		}
		if err = m.awaitExit(); err != nil {
			return err
		}
		return c.start(ctx, m)
	}
}

func defragment(ctx context.Context, c *cluster, _, _ *member) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	for _, m := range c.members {
		if _, err := m.client.Defragment(ctx, url(m.clientPort)); err != nil {
			return err
		}
	}
	return nil
}

const (
	drop  = "DROP"
	reset = "REJECT --reject-with tcp-reset"
)

// partition applies a firewall action to the peer connections between two sets of members while during runs.
// Clients still reach every member.
func (c *cluster) partition(ctx context.Context, side, otherSide []*member, action string, during func() error) error {
	firewall := func(command string) error {
		for _, a := range side {
			for _, b := range otherSide {
				// Only the packets of the dialing member identify both ends. TCP stalls without its acknowledgements.
				for _, link := range [][2]*member{{a, b}, {b, a}} {
					rule := fmt.Sprintf("%s OUTPUT -p tcp -m owner --gid-owner %d --dport %d -j %s", command, link[0].gid, link[1].peerPort, action)
					if out, err := exec.Command("iptables", strings.Fields(rule)...).CombinedOutput(); err != nil {
						return fmt.Errorf("iptables %s: %s: %w", rule, out, err)
					}
				}
			}
		}
		return nil
	}
	if err := firewall("-A"); err != nil {
		return err
	}
	if err := errors.Join(during(), firewall("-D")); err != nil {
		return err
	}
	return c.awaitServing(ctx)
}

// minority partitions members from all others, which must make progress.
func (c *cluster) minority(ctx context.Context, action string, members ...*member) error {
	return c.partition(ctx, members, c.without(members...), action, func() error {
		time.Sleep(outage)
		return c.awaitRevisions(ctx, 50, members...)
	})
}

func isolate(ctx context.Context, c *cluster, m *member) error { return c.minority(ctx, drop, m) }

func split(ctx context.Context, c *cluster, leader, follower *member) error {
	return c.minority(ctx, drop, leader, follower)
}

// strandReplica leaves a read replica with a deposed leader, whose heartbeats it keeps receiving.
func strandReplica(ctx context.Context, c *cluster, leader, _ *member) error {
	return c.minority(ctx, drop, leader, c.members[*voters])
}

// rejectLeader makes a running leader look dead to its followers. They elect another one without waiting for the
// election timeout, while the old leader still serves its clients.
func rejectLeader(ctx context.Context, c *cluster, leader, _ *member) error {
	return c.minority(ctx, reset, leader)
}

// rejectOneLink makes the leader look dead to only one follower.
func rejectOneLink(ctx context.Context, c *cluster, leader, follower *member) error {
	return c.partition(ctx, []*member{leader}, []*member{follower}, reset, func() error {
		time.Sleep(outage)
		return nil
	})
}

func installAfterKill(ctx context.Context, c *cluster, m *member) error {
	return c.requireSnapshotInstall(m, func() error {
		if err := m.stop(syscall.SIGKILL); err != nil {
			return err
		}
		if err := c.purgeLogsBeyond(ctx, m); err != nil {
			return err
		}
		return c.start(ctx, m)
	})
}

// installAfterIsolation keeps the member's watches open while it installs a snapshot. The connections are reset, because
// the entries that wait in a stalled one could bring the member up to the start of the leader's log.
func installAfterIsolation(ctx context.Context, c *cluster, m *member) error {
	return c.requireSnapshotInstall(m, func() error {
		return c.partition(ctx, []*member{m}, c.without(m), reset, func() error { return c.purgeLogsBeyond(ctx, m) })
	})
}

// purgeLogsBeyond makes the other members purge entries that m lacks. They purge whole segments of 1 MiB, so it fills
// several with transactions whose comparison fails. Those have no effect, and are not part of the history.
func (c *cluster) purgeLogsBeyond(ctx context.Context, m *member) error {
	never := clientv3.Compare(clientv3.Version("filler"), "=", 1)
	filler := clientv3.OpPut("filler", strings.Repeat("x", 600_000))
	for range 5 {
		err := retry(ctx, func(ctx context.Context) error {
			_, err := c.without(m)[0].client.Txn(ctx).If(never).Then(filler).Commit()
			return err
		})
		if err != nil {
			return err
		}
	}
	return c.awaitRevisions(ctx, 400, m)
}

func (c *cluster) requireSnapshotInstall(m *member, inject func() error) error {
	installs := func() int {
		text, _ := os.ReadFile(c.logFile(m)) // an unreadable log fails the check below
		return strings.Count(string(text), `"applied snapshot"`)
	}
	before := installs()
	if err := inject(); err != nil {
		return err
	}
	if installs() == before {
		return fmt.Errorf("%s has installed no snapshot", m.name)
	}
	return nil
}

// awaitMember repeats a step until it reports that the member list is as required. The response to a membership change
// can be lost, so each attempt starts from the list.
func (c *cluster) awaitMember(ctx context.Context, m *member, state string, step func(ctx context.Context, id uint64, learner bool) (bool, error)) error {
	return retry(ctx, func(ctx context.Context) error {
		id, learner, err := c.lookUp(ctx, m)
		if err != nil {
			return err
		}
		if done, err := step(ctx, id, learner); !done {
			return errors.Join(fmt.Errorf("%s is not %s", m.name, state), err)
		}
		return nil
	})
}

// replace follows etcd's runbook: it removes a member, deletes its data, adds it as a learner and promotes it.
func replace(ctx context.Context, c *cluster, m *member) error {
	admin := c.without(m)[0].client
	err := c.awaitMember(ctx, m, "removed", func(ctx context.Context, id uint64, _ bool) (done bool, err error) {
		if id != 0 {
			_, err = admin.MemberRemove(ctx, id)
		}
		return id == 0, err
	})
	if err != nil {
		return err
	}
	if err = errors.Join(m.awaitExit(), os.RemoveAll(c.dataDir(m))); err != nil {
		return err
	}
	err = c.awaitMember(ctx, m, "added", func(ctx context.Context, id uint64, _ bool) (done bool, err error) {
		if id == 0 {
			_, err = admin.MemberAddAsLearner(ctx, []string{url(m.peerPort)})
		}
		return id != 0, err
	})
	if err != nil {
		return err
	}
	if err = c.launch(m); err != nil {
		return err
	}
	err = c.awaitMember(ctx, m, "promoted", func(ctx context.Context, id uint64, learner bool) (done bool, err error) {
		if learner {
			_, err = admin.MemberPromote(ctx, id)
		}
		return !learner, err
	})
	if err != nil {
		return err
	}
	return c.awaitServing(ctx)
}

// wipe restarts a member without its data. Autopilot must replace it under a new ID and in the same role.
func wipe(ctx context.Context, c *cluster, m *member) error {
	var oldID uint64
	err := c.awaitMember(ctx, m, "listed", func(_ context.Context, id uint64, _ bool) (bool, error) {
		oldID = id
		return id != 0, nil
	})
	if err != nil {
		return err
	}
	if err = errors.Join(m.stop(syscall.SIGKILL), os.RemoveAll(c.dataDir(m))); err != nil {
		return err
	}
	if err = c.start(ctx, m); err != nil {
		return err
	}
	return c.awaitMember(ctx, m, "replaced", func(_ context.Context, id uint64, learner bool) (bool, error) {
		return id != 0 && id != oldID && learner == m.readReplica, nil
	})
}
