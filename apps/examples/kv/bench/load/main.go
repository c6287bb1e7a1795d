// Command load sends Put requests of kv.proto from closed-loop clients and prints the results as JSON.
//
// It writes HTTP/2 frames itself, with one goroutine per connection: it shares the cores with the servers,
// and a grpc-go client would use as much CPU as they do.
package main

import (
	"bufio"
	"bytes"
	cryptorand "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/encoding/protowire"
)

const maxValueSize = 16000 // A request fits in one DATA frame and in the default stream window.

var (
	address     = flag.String("address", "", "HOST:PORT of the leader")
	path        = flag.String("method", "/kv.Store/Put", "gRPC method; /etcdserverpb.KV/Put takes the same request")
	clients     = flag.Int("clients", 100, "requests in flight")
	connections = flag.Int("connections", 4, "connections that the clients share")
	writes      = flag.Uint64("writes", 0, "stop after this many writes")
	duration    = flag.Duration("duration", 0, "stop after this time")
	valueSize   = flag.Int("value-size", 256, "bytes per value, at most 16000; keys have 8 bytes")
	keys        = flag.Uint64("keys", 0, "write uniformly random keys out of this many; 0 writes new keys in order")
	firstKey    = flag.Uint64("first-key", 0, "number of the first key")

	issued atomic.Uint64
	began  time.Time
	noise  = make([]byte, 1<<20) // Values are random slices of this, so they neither compress nor repeat for a key.
)

// nextRequest appends the next gRPC message to an empty buffer, or returns nil when the run is over.
func nextRequest(buffer []byte) []byte {
	number := issued.Add(1) - 1
	if (*writes > 0 && number >= *writes) || (*duration > 0 && time.Since(began) >= *duration) {
		return nil
	}
	if *keys > 0 {
		number = rand.Uint64N(*keys)
	}
	buffer = binary.BigEndian.AppendUint64(append(buffer, 0, 0, 0, 0, 0, 1<<3|2, 8), *firstKey+number)
	buffer = protowire.AppendBytes(append(buffer, 2<<3|2), noise[rand.IntN(len(noise)-*valueSize):][:*valueSize])
	binary.BigEndian.PutUint32(buffer[1:], uint32(len(buffer)-5))
	return buffer
}

// drive keeps a number of requests in flight on one connection. It stops at the first error.
func drive(streams int) (latencies []time.Duration, err error) {
	conn, err := net.DialTimeout("tcp", *address, 5*time.Second)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	// A bufio.Writer keeps its first error, so only Flush is checked.
	in, out := bufio.NewReaderSize(conn, 64<<10), bufio.NewWriterSize(conn, 256<<10)
	framer := http2.NewFramer(out, in)
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	out.WriteString(http2.ClientPreface)
	framer.WriteSettings()
	framer.WriteWindowUpdate(0, 1<<30)

	var headers bytes.Buffer
	encoder := hpack.NewEncoder(&headers)
	fields := [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", *path}, {":authority", *address},
		{"content-type", "application/grpc"}, {"te", "trailers"}}
	buffer := make([]byte, 0, *valueSize+32)
	sent := map[uint32]time.Time{}
	stream, sendWindow, received, more := uint32(1), 65535, uint32(0), true
	for {
		for ; more && len(sent) < streams && sendWindow >= cap(buffer); stream += 2 {
			request := nextRequest(buffer)
			if more = request != nil; !more {
				break
			}
			headers.Reset()
			for _, field := range fields {
				encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
			}
			framer.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: headers.Bytes(), EndHeaders: true})
			framer.WriteData(stream, true, request)
			sendWindow -= len(request)
			sent[stream] = time.Now()
		}
		if !more && len(sent) == 0 {
			return latencies, nil
		}
		if in.Buffered() == 0 {
			conn.SetDeadline(time.Now().Add(30 * time.Second))
			if err := out.Flush(); err != nil {
				return latencies, err
			}
		}
		frame, err := framer.ReadFrame()
		switch frame := frame.(type) {
		case *http2.MetaHeadersFrame:
			if !frame.StreamEnded() {
				break
			}
			if !slices.ContainsFunc(frame.Fields, func(f hpack.HeaderField) bool { return f.Name == "grpc-status" && f.Value == "0" }) {
				return latencies, fmt.Errorf("request failed: %v", frame.Fields)
			}
			latencies = append(latencies, time.Since(sent[frame.StreamID]))
			delete(sent, frame.StreamID)
		case *http2.DataFrame:
			if received += frame.Length; received >= 1<<20 {
				framer.WriteWindowUpdate(0, received)
				received = 0
			}
		case *http2.WindowUpdateFrame:
			if frame.StreamID == 0 {
				sendWindow += int(frame.Increment)
			}
		case *http2.SettingsFrame:
			if !frame.IsAck() {
				framer.WriteSettingsAck()
			}
		case *http2.PingFrame:
			if !frame.IsAck() {
				framer.WritePing(true, frame.Data)
			}
		case *http2.RSTStreamFrame, *http2.GoAwayFrame:
			err = fmt.Errorf("the server sent %v", frame)
		}
		if err != nil {
			return latencies, err
		}
	}
}

func main() {
	flag.Parse()
	if *address == "" || (*writes == 0 && *duration <= 0) {
		log.Fatal("--address and either --writes or --duration are required")
	}
	if *clients < 1 || *connections < 1 || *valueSize < 0 || *valueSize > maxValueSize {
		log.Fatalf("--clients and --connections must be positive, and --value-size from 0 to %d", maxValueSize)
	}
	cryptorand.Read(noise)
	count := min(*connections, *clients)
	results, failures := make([][]time.Duration, count), make([]error, count)
	var group sync.WaitGroup
	began = time.Now()
	for i := range count {
		group.Go(func() { results[i], failures[i] = drive((*clients + i) / count) })
	}
	group.Wait()
	seconds := time.Since(began).Seconds()
	latencies := slices.Concat(results...)
	slices.Sort(latencies)
	failures = slices.DeleteFunc(failures, func(err error) bool { return err == nil })
	report := map[string]any{"writes": len(latencies), "writes_per_second": float64(len(latencies)) / seconds, "errors": len(failures)}
	if len(latencies) > 0 {
		report["p50_ms"] = latencies[len(latencies)/2].Seconds() * 1000
		report["p99_ms"] = latencies[len(latencies)*99/100].Seconds() * 1000
	}
	if err := errors.Join(append(failures, json.NewEncoder(os.Stdout).Encode(report))...); err != nil {
		log.Fatal(err)
	}
}
