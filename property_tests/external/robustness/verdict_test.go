// This file checks a finished scenario. A verdict is `passed`, `undecided`, or "CHECK: REASON" for the first check that failed.

package robustness

import (
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

const (
	passed    = "passed"
	undecided = "undecided"

	porcupineTimeout = 2 * time.Minute

	snapshotsSent     = "etcd_network_snapshot_send_success"
	snapshotsReceived = "etcd_network_snapshot_receive_success"
)

// A history is the input of etcd's validators.
type history struct {
	clients            []report.ClientReport
	persisted          []model.EtcdRequest
	hasUniqueRevisions bool
	timeout            time.Duration
}

func checkMembers(c *cluster, needsSnapshot bool) string {
	if err := c.log.checkAgreement(); err != nil {
		return "log: " + err.Error()
	}
	if err := client.CheckEndOfTestHashKV(c.ctx, c.EtcdProcessCluster); err != nil {
		return "HashKV: " + err.Error()
	}
	if sent, received := c.counter(snapshotsSent), c.counter(snapshotsReceived); needsSnapshot && (sent == 0 || received == 0) {
		return fmt.Sprintf("snapshots: %d sent, %d received", sent, received)
	}
	return passed
}

func (h *history) validate(c *cluster) string {
	config := validate.Config{ExpectRevisionUnique: h.hasUniqueRevisions}
	result := validate.ValidateAndReturnVisualize(c.logger, config, h.clients, h.persisted, h.timeout)
	if search := result.Linearization; search.Status == validate.Failure {
		require.NoError(c.t, porcupine.VisualizePath(search.Model, search.Info, filepath.Join(*folder, "history.html")))
	}
	// result.Error() is not enough: it is nil for a validator that etcd has skipped.
	for _, validator := range []struct {
		name string
		validate.Result
	}{
		{"assumptions", result.Assumptions},
		{"linearization", result.Linearization.Result},
		{"watch", result.Watch},
		{"serializable", result.Serializable},
	} {
		switch validator.Status {
		case validate.Success:
		case validate.Timeout, validate.DeadlineExceeded:
			return undecided
		case validate.Unknown:
			return validator.name + ": the validator did not run"
		default:
			return validator.name + ": " + validator.Message
		}
	}
	return passed
}

// save writes the clients' records in etcd's report format. It comes before the validation, which panics on some wrong histories.
func (h *history) save(c *cluster) {
	detail := &report.TrafficDetail{ExpectUniqueRevision: h.hasUniqueRevisions}
	saved, err := report.NewTestReport(c.logger, filepath.Join(*folder, "history"), nil, detail)
	require.NoError(c.t, err)
	saved.SetClientReports(h.clients)
	require.NoError(c.t, saved.SaveEtcdData())
}

func (h *history) summary(c *cluster) string {
	requests := traffic.CalculateStats(h.clients, 0, math.MaxInt64)
	watches := traffic.CalculateWatchStats(h.clients, 0, math.MaxInt64)
	return fmt.Sprintf("responses=%d errors=%d persisted=%d events=%d snapshots=%d",
		requests.Successes, requests.Failures, len(h.persisted), watches.Events, c.counter(snapshotsReceived))
}
