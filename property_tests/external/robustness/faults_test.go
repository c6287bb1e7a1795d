// This file defines what happens to the cluster. Each sleep here is the duration of a fault.

package robustness

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"golang.org/x/sync/errgroup"
)

type fault struct {
	inject        func(*cluster) // When it returns, the fault has ended and all members run.
	rounds        int
	needsSnapshot bool // The scenario fails unless a member has received a Raft snapshot.
}

var faults = map[string]fault{
	"None": {},

	"Kill":          {inject: fromEtcd(failpoint.KillFailpoint), rounds: 2},
	"MemberReplace": {inject: fromEtcd(failpoint.MemberReplace), rounds: 1},
	"Blackhole":     {inject: fromEtcd(failpoint.BlackholePeerNetwork), rounds: 2},
	"BlackholeLong": {inject: fromEtcd(failpoint.BlackholeUntilSnapshot), rounds: 2},
	"Delay":         {inject: fromEtcd(failpoint.DelayPeerNetwork), rounds: 2},
	"Drop":          {inject: fromEtcd(failpoint.DropPeerNetwork), rounds: 2},

	"KillLeader":         {inject: killLeader, rounds: 2},
	"KillAll":            {inject: killAll, rounds: 2},
	"PauseLeader":        {inject: pauseLeader, rounds: 2},
	"Defragment":         {inject: defragmentAndKill, rounds: 2},
	"SnapshotAfterKill":  {inject: snapshotAfterKill, rounds: 1, needsSnapshot: true},
	"SnapshotAfterPause": {inject: snapshotAfterPause, rounds: 1, needsSnapshot: true},
}

func fromEtcd(point failpoint.Failpoint) func(*cluster) {
	return func(c *cluster) {
		result, err := failpoint.Inject(c.ctx, c.t, c.logger, c.EtcdProcessCluster, point, time.Now(), identity.NewIDProvider())
		require.NoError(c.t, err)
		require.Empty(c.t, result.Client, "the failpoint's requests would be missing from the history")
	}
}

func (c *cluster) kill(members ...*member) {
	for _, m := range members {
		require.NoError(c.t, m.Kill())
	}
	for _, m := range members {
		require.NoError(c.t, m.Wait(c.ctx))
	}
}

// restart starts the members concurrently, because none is ready before a quorum runs.
func (c *cluster) restart(members ...*member) {
	var starts errgroup.Group
	for _, m := range members {
		starts.Go(func() error { return m.Start(c.ctx) })
	}
	require.NoError(c.t, starts.Wait())
}

// killLeader restarts the leader either at once, or after the others have had time for an election.
func killLeader(c *cluster) {
	leader := c.leader()
	c.kill(leader)
	time.Sleep(oneOf(0, 2500*time.Millisecond))
	c.restart(leader)
}

func killAll(c *cluster) {
	c.kill(c.members...)
	c.restart(c.members...)
}

func pauseLeader(c *cluster) {
	leader := c.leader()
	require.NoError(c.t, leader.Pause())
	time.Sleep(time.Second + rand.N(2*time.Second))
	require.NoError(c.t, leader.Resume())
}

// defragmentAndKill defragments every member, and then kills one shortly after requesting another defragmentation.
func defragmentAndKill(c *cluster) {
	for _, m := range c.members {
		_, err := m.client.Defragment(c.ctx, m.url)
		require.NoError(c.t, err)
	}
	victim := oneOf(c.members...)
	request, cancel := context.WithCancel(c.ctx)
	go victim.client.Defragment(request, victim.url) // The request races with the kill, so it may fail.
	time.Sleep(rand.N(30 * time.Millisecond))
	c.kill(victim)
	cancel()
	c.restart(victim)
}

func snapshotAfterKill(c *cluster) {
	lagging := oneOf(c.members...)
	c.kill(lagging)
	c.truncateLogsWithout(lagging)
	c.restart(lagging)
}

// snapshotAfterPause makes a member install a snapshot while its watch streams are open.
func snapshotAfterPause(c *cluster) {
	lagging := oneOf(c.members...)
	require.NoError(c.t, lagging.Pause())
	c.truncateLogsWithout(lagging)
	require.NoError(c.t, lagging.Resume())
}

// Ballast fills the log without changing the store: it is a put in the branch of a transaction that is never taken.
const (
	ballastBytes = 1 << 20
	// A paused member may later find this many ballast entries in its sockets.
	ballastInFlightMax = 24
	// A member retains 128 MiB of the entries that its store has made durable (core/replica/retention.cc).
	ballastRetainedMax = 128
)

// truncateLogsWithout makes the other members drop entries that the lagging one needs. lockstepd has no flag that shortens its log.
func (c *cluster) truncateLogsWithout(lagging *member) {
	others := slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return m == lagging })
	c.writeBallast(others[0], ballastInFlightMax)
	needed := c.waitUntilCollectedFrom(others[0])
	c.writeBallast(others[0], ballastRetainedMax+1)
	for _, m := range others {
		c.waitUntil(m.url+" truncates its log", func(context.Context) bool { return c.log.progressOf(m).firstRetained > needed })
	}
}

func (c *cluster) writeBallast(m *member, count int) {
	put := clientv3.OpPut("ballast", strings.Repeat("x", ballastBytes))
	for range count {
		c.waitUntil(m.url+" commits a large entry", func(ctx context.Context) bool {
			_, err := m.client.Txn(ctx).Else(put).Commit()
			return err == nil
		})
		c.waitUntilCollectedFrom(m) // The validators need every entry, so none may be dropped unread.
	}
}
