// This file starts a cluster with etcd's end-to-end framework, and observes its members.

package robustness

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	pollInterval = 25 * time.Millisecond
	callTimeout  = 5 * time.Second
	waitTimeout  = time.Minute
)

// A member is a server process, with a client whose requests are not part of the history.
type member struct {
	e2e.EtcdProcess
	client *clientv3.Client
	url    string
}

// A cluster's methods end the test when they fail, so only the test's own goroutine may call them.
type cluster struct {
	*e2e.EtcdProcessCluster
	t       *testing.T
	ctx     context.Context
	logger  *zap.Logger
	members []*member
	log     *committedLog
}

func startCluster(t *testing.T) *cluster {
	logger, err := zap.NewDevelopment(zap.AddStacktrace(zap.PanicLevel))
	require.NoError(t, err)
	config := e2e.NewConfig(
		// The network faults need the proxy. It discards parts of a stream, so etcd allows it only with TLS.
		e2e.WithPeerProxy(true), e2e.WithIsPeerTLS(true),
		// lockstepd ignores these two. Their sum is the number of revisions that a member misses in BlackholeLong.
		e2e.WithSnapshotCount(50), e2e.WithSnapshotCatchUpEntries(100),
		e2e.WithWatchProcessNotifyInterval(100*time.Millisecond),
		e2e.WithDataDirPath(*folder))
	config.Logger = logger
	config.ServerConfig.TickMs = 50
	config.ServerConfig.ElectionMs = oneOf[uint](500, 1000)

	processes, err := e2e.InitEtcdProcessCluster(t, config)
	require.NoError(t, err)
	for i, process := range processes.Procs {
		logPath := filepath.Join(*folder, fmt.Sprintf("member-%d.log", i))
		process.Config().Args = append(process.Config().Args, "--enable-log-api", "--log-outputs=stderr,"+logPath)
	}
	c := &cluster{EtcdProcessCluster: processes, t: t, ctx: context.Background(), logger: logger, log: newCommittedLog()}
	require.NoError(t, c.Start(c.ctx))
	for _, process := range c.Procs {
		m := connect(t, process)
		c.members = append(c.members, m)
		go c.log.follow(m)
	}
	c.waitUntilHealthy()
	return c
}

func connect(t *testing.T, process e2e.EtcdProcess) *member {
	reconnectQuickly := grpc.WithConnectParams(grpc.ConnectParams{
		Backoff: backoff.Config{BaseDelay: pollInterval, Multiplier: 1, MaxDelay: pollInterval}, MinConnectTimeout: callTimeout})
	urls := process.EndpointsGRPC()
	client, err := clientv3.New(clientv3.Config{Endpoints: urls, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{reconnectQuickly}})
	require.NoError(t, err)
	return &member{EtcdProcess: process, client: client, url: urls[0]}
}

// waitUntil polls the condition, whose context limits the time for one attempt.
func (c *cluster) waitUntil(what string, condition func(context.Context) bool) {
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); time.Sleep(pollInterval) {
		attempt, cancel := context.WithTimeout(c.ctx, callTimeout)
		holds := condition(attempt)
		cancel()
		if holds {
			return
		}
	}
	c.t.Fatalf("timed out waiting until %s", what)
}

// revision returns the cluster's revision, from a linearizable read on this member.
func (c *cluster) revision(m *member) (revision int64) {
	c.waitUntil(m.url+" serves a linearizable read", func(ctx context.Context) bool {
		require.True(c.t, m.IsRunning(), "%s has exited by itself", m.Config().Name)
		response, err := m.client.Get(ctx, "health")
		if err == nil {
			revision = response.Header.Revision
		}
		return err == nil
	})
	return revision
}

// waitUntilHealthy returns when every member has applied all entries that were committed before the call.
func (c *cluster) waitUntilHealthy() {
	for _, m := range c.members {
		c.revision(m)
	}
}

func (c *cluster) waitForRevisions(count int64) {
	target := c.revision(c.members[0]) + count
	c.waitUntil(fmt.Sprint("the clients reach revision ", target), func(context.Context) bool { return c.revision(c.members[0]) >= target })
}

func (c *cluster) leader() (leader *member) {
	c.waitUntil("a member is the leader", func(ctx context.Context) bool {
		for _, m := range c.members {
			if status, err := m.client.Status(ctx, m.url); err == nil && status.Leader == status.Header.MemberId {
				leader = m
			}
		}
		return leader != nil
	})
	return leader
}

// counter returns the sum of a labelled metric over all members and labels. A restart resets a member's share.
func (c *cluster) counter(name string) (sum int) {
	for _, m := range c.members {
		response, err := http.Get(m.url + "/metrics")
		require.NoError(c.t, err)
		text, err := io.ReadAll(response.Body)
		require.NoError(c.t, err)
		require.NoError(c.t, response.Body.Close())
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, name+"{") {
				value, err := strconv.Atoi(strings.Fields(line)[1])
				require.NoError(c.t, err)
				sum += value
			}
		}
	}
	return sum
}
