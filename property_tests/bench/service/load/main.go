// Command load sends requests to a service, and prints the results as JSON.
//
// It shares the cores with the servers, and a grpc-go client would use as much CPU as they do.
// So it writes HTTP/2 frames itself, runs on one thread, and reports its own CPU time.
package main

import (
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"
)

// A request fits in the default stream window.
const (
	maxValueSize = 16000
	maxBatch     = 1000
	itemSizeMax  = 48
)

var (
	address      = flag.String("address", "", "HOST:PORT of the leader")
	workloadName = flag.String("workload", "put", "put, get, session or key for kv.proto; queue for jobs.proto; accounts, transfers or audit for ledger.proto")
	putPath      = flag.String("method", "/kv.Store/Put", "gRPC method of put; /etcdserverpb.KV/Put takes the same request")
	clients      = flag.Int("clients", 100, "clients, each with one request in flight")
	connections  = flag.Int("connections", 4, "connections that the clients share")
	rate         = flag.Int("rate", 0, "requests per second; 0 sends each request as soon as its client is free")
	requests     = flag.Uint64("requests", 0, "stop after this many requests")
	duration     = flag.Duration("duration", 0, "stop after this time")
	valueSize    = flag.Int("value-size", 256, "bytes per value, at most 16000; keys have 8 bytes")
	batch        = flag.Int("batch", 1, "accounts or transfers per request, at most 1000")
	keys         = flag.Uint64("keys", 0, "use uniformly random keys out of this many; 0 uses new keys in order")
	firstKey     = flag.Uint64("first-key", 0, "number of the first key, or ID of the first account or transfer")

	began time.Time
)

func cpuSeconds() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

func main() {
	flag.Parse()
	if *address == "" || (*requests == 0 && *duration <= 0) || workloads[*workloadName] == nil {
		log.Fatal("--address, a known --workload, and either --requests or --duration are required")
	}
	if *clients < 1 || *connections < 1 || *rate < 0 || *valueSize < 0 || *valueSize > maxValueSize {
		log.Fatalf("--clients and --connections must be positive, --rate not negative, and --value-size from 0 to %d", maxValueSize)
	}
	if *batch < 1 || *batch > maxBatch || (*workloadName == "transfers" && *keys < 2) {
		log.Fatalf("--batch must be from 1 to %d, and transfers need --keys with the number of accounts", maxBatch)
	}
	if *workloadName == "audit" {
		*connections = 1
	}
	runtime.GOMAXPROCS(1)
	cryptorand.Read(noise)
	for i := range noise {
		noise[i] &= 0x7f // The body of a job must be UTF-8.
	}
	count := min(*connections, *clients)
	results, failures := make([][]time.Duration, count), make([]error, count)
	var group sync.WaitGroup
	cpuBefore := cpuSeconds()
	began = time.Now()
	for i := range count {
		group.Go(func() { results[i], failures[i] = drive(i, count) })
	}
	group.Wait()
	seconds, cpu := time.Since(began).Seconds(), cpuSeconds()-cpuBefore
	latencies := slices.Concat(results...)
	slices.Sort(latencies)
	report := map[string]any{"requests": len(latencies), "per_second": float64(len(latencies)) / seconds}
	if len(latencies) > 0 {
		report["p50_ms"] = latencies[len(latencies)/2].Seconds() * 1000
		report["p99_ms"] = latencies[len(latencies)*99/100].Seconds() * 1000
		report["max_ms"] = latencies[len(latencies)-1].Seconds() * 1000
		report["client_cpu_us"] = cpu * 1e6 / float64(len(latencies))
	}
	if *workloadName == "audit" {
		for name, number := range totalNames {
			report[name] = totals[number]
		}
	}
	if err := errors.Join(append(failures, json.NewEncoder(os.Stdout).Encode(report))...); err != nil {
		log.Fatal(err)
	}
}
