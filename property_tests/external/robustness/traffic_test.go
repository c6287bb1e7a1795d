// This file defines what the clients request, and how often.

package robustness

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

var traffics = map[string]traffic.Traffic{
	"EtcdPut":                traffic.EtcdPut,
	"EtcdPutDeleteLease":     traffic.EtcdPutDeleteLease,
	"EtcdDelete":             traffic.EtcdDelete,
	"Kubernetes":             traffic.Kubernetes,
	"KubernetesCreateDelete": traffic.KubernetesCreateDelete,
	"LargeValues":            largeValues{traffic.EtcdPutDeleteLease},
}

func oneOf[T any](choices ...T) T { return choices[rand.N(len(choices))] }

// drawProfile chooses the request rate and the period of revision compactions.
func drawProfile(isLongScenario bool) traffic.Profile {
	rate := traffic.KeyValueMedium
	rate.MinimalQPS = 0 // The scenario waits for revisions instead, which also works on a slow machine.
	rate.BurstableQPS = 100
	if !isLongScenario {
		rate.MaximalQPS = oneOf(250.0, 500.0)
	}
	compaction := oneOf(traffic.CompactionFrequent, traffic.CompactionDefault, traffic.Compaction{Period: 3 * time.Second})
	return traffic.Profile{KeyValue: &rate, Watch: &traffic.WatchDefault, Compaction: &compaction}
}

// largeValues makes every third client write values of 3000 bytes. etcd's own values are too small to be stored in volumes.
type largeValues struct{ traffic.Traffic }

func (l largeValues) RunKeyValueLoop(ctx context.Context, c *client.RecordingClient, loop traffic.RunTrafficLoopParam) {
	if c.ID%3 != 0 {
		l.Traffic.RunKeyValueLoop(ctx, c, loop)
		return
	}
	for loop.QPSLimiter.Wait(ctx) == nil {
		select {
		case <-loop.Finish:
			return
		default:
		}
		request, cancel := context.WithTimeout(ctx, traffic.RequestTimeout)
		if _, err := c.Put(request, loop.KeyStore.GetKey(), fmt.Sprintf("%03000d", loop.IDs.NewRequestID())); err != nil {
			<-request.Done() // The client backs off, because each write with an unknown outcome enlarges Porcupine's search.
		}
		cancel()
	}
}
