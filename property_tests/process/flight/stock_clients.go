// Writers, watchers and lease holders that use etcd's Go client with its defaults, until standard input closes.
//
// usage: stock_clients ENDPOINT,...
//
// One client has all endpoints, and one more client has each endpoint alone. Any error ends the program.
// The writes go through the log but change no key, so that `lockstep drive` can run at the same time.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

// Every revision has an event. Only a compaction may hide some.
func watch(client *etcd.Client, seen, compactions *atomic.Int64) {
	for {
		var last etcd.WatchResponse
		for last = range client.Watch(context.Background(), "", etcd.WithPrefix(), etcd.WithRev(seen.Load()+1)) {
			first := seen.Load() + 1
			for _, event := range last.Events {
				if revision := event.Kv.ModRevision; revision < first || revision > seen.Swap(revision)+1 {
					log.Panic("an event is lost or repeated: ", event)
				}
			}
		}
		if last.CompactRevision == 0 {
			log.Panic("the watch has ended: ", last.Err())
		}
		compactions.Add(1)
		seen.Store(last.CompactRevision)
	}
}

func run(running context.Context, endpoints []string) {
	client := must(etcd.New(etcd.Config{Endpoints: endpoints}))
	forever := context.Background()
	key := "stock/" + strings.Join(endpoints, ",")
	lease := must(client.Grant(forever, 10)).ID
	renewals := must(client.KeepAlive(forever, lease))
	go func() {
		for range renewals {
		}
		log.Panic("the lease has expired")
	}()
	var seen, compactions atomic.Int64
	seen.Store(must(client.Get(forever, key)).Header.Revision)
	go watch(client, &seen, &compactions)

	var times []time.Duration
	timed := func(request func()) {
		began := time.Now()
		request()
		times = append(times, time.Since(began))
	}
	for ; running.Err() == nil; time.Sleep(5 * time.Millisecond) {
		// The client never repeats a delete or a transaction that may have reached a member.
		timed(func() { must(client.Delete(forever, key)) })
		timed(func() { must(client.Txn(forever).Then(etcd.OpGet(key)).Commit()) })
		timed(func() { must(client.Get(forever, key)) })
	}
	for end := must(client.Get(forever, key)).Header.Revision; seen.Load() < end; {
		time.Sleep(time.Millisecond)
	}
	must(client.KeepAliveOnce(forever, lease))
	slices.Sort(times)
	fmt.Printf("%d endpoints: %d requests, p99 %v, longest %v; watched up to revision %d, overtaken by %d compactions\n",
		len(endpoints), len(times), times[len(times)*99/100], times[len(times)-1], seen.Load(), compactions.Load())
}

func main() {
	running, stop := context.WithCancel(context.Background())
	endpoints := strings.Split(os.Args[1], ",")
	var clients sync.WaitGroup
	clients.Go(func() { run(running, endpoints) })
	for _, endpoint := range endpoints {
		clients.Go(func() { run(running, []string{endpoint}) })
	}
	must(io.ReadAll(os.Stdin))
	stop()
	clients.Wait()
}
