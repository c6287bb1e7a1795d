// Package robustness runs one scenario of etcd's robustness suite against three members of lockstepd, and writes its verdict to a file.
//
// It is a Go test because etcd's packages need a testing.T. Start it with robustness_test.py, which judges the verdict and provides the
// namespaces: etcd's framework listens on fixed ports, and the members are killed when their PID namespace ends.
package robustness

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

var (
	serverPath  = flag.String("lockstepd", "", "the server to test")
	folder      = flag.String("folder", "", "the directory for the members' data, their logs, the history and the verdict")
	trafficName = flag.String("traffic", "", "what the clients request (traffic_test.go)")
	faultName   = flag.String("fault", "", "what happens to the cluster (faults_test.go)")
	controlName = flag.String("control", "None", "a defect that the checks must detect (controls_test.go)")
)

// The clients must create this many revisions before the first fault and after each one, so that an idle cluster cannot pass.
const revisionsPerPhase = 150

func TestMain(m *testing.M) {
	e2e.InitFlags()
	e2e.BinPath.Etcd = *serverPath
	traffic.RequestTimeout = 500 * time.Millisecond // On a busy machine, too many requests exceed etcd's 200 ms.
	m.Run()
}

func TestScenario(t *testing.T) {
	if *serverPath == "" {
		t.Fatal("start this test with robustness_test.py")
	}
	load, fault, control := lookUp(t, traffics, *trafficName), lookUp(t, faults, *faultName), lookUp(t, controls, *controlName)
	control.installCodec()

	c := startCluster(t)
	h := &history{clients: recordClients(c, load, fault), hasUniqueRevisions: load.ExpectUniqueRevision(), timeout: porcupineTimeout}
	c.waitUntilHealthy()
	c.waitUntilLogIsCollected()
	h.persisted = persistedRequests(t, c.log)
	if control.changeHistory != nil {
		require.True(t, control.changeHistory(h), "the history has nothing for this control to change")
	}
	h.save(c)
	summary := h.summary(c)
	h.dropUncommittedWrites()

	verdict := checkMembers(c, fault.needsSnapshot || control.needsSnapshot)
	if verdict == passed {
		verdict = h.validate(c)
	}
	require.NoError(t, os.WriteFile(filepath.Join(*folder, "verdict.txt"), []byte(verdict+"\n"+summary+"\n"), 0o644))
}

func lookUp[T any](t *testing.T, table map[string]T, name string) T {
	require.Contains(t, table, name)
	return table[name]
}

// recordClients injects the fault under traffic, and returns all requests, responses and watch events that the clients saw.
func recordClients(c *cluster, load traffic.Traffic, fault fault) []report.ClientReport {
	start, ids := time.Now(), identity.NewIDProvider()
	clients, watchers := client.NewSet(ids, start), client.NewSet(ids, start)
	injected, lastRevision := make(chan report.FailpointInjection, 1), make(chan int64, 1)
	profile := drawProfile(fault.needsSnapshot)
	c.logger.Info("drew the traffic profile", zap.Any("profile", profile))

	var tasks errgroup.Group
	tasks.Go(func() error {
		defer close(lastRevision)
		reports := traffic.SimulateTraffic(c.ctx, c.t, c.logger, c.EtcdProcessCluster, profile, load, injected, clients)
		lastRevision <- report.OperationsMaxRevision(reports)
		return nil
	})
	tasks.Go(func() error {
		return client.CollectClusterWatchEvents(c.ctx, client.CollectClusterWatchEventsParam{
			Lg: zap.NewNop(), Endpoints: c.EndpointsGRPC(), MaxRevisionChan: lastRevision, ClientSet: watchers})
	})

	c.waitForRevisions(revisionsPerPhase)
	faultsStart := time.Since(start)
	for range fault.rounds {
		c.waitUntilHealthy() // Otherwise a kill could hide that its victim has already crashed.
		fault.inject(c)
		c.waitUntilHealthy()
		c.waitForRevisions(revisionsPerPhase)
	}
	injected <- report.FailpointInjection{Name: *faultName, Start: faultsStart, End: time.Since(start)}
	require.NoError(c.t, tasks.Wait())
	return slices.Concat(clients.Reports(), watchers.Reports())
}
