// Command peer serves kv.proto or ledger.proto on dragonboat, with the flags and health endpoints of the Lockstep examples.
package main

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// rawCodec passes messages through as bytes, so a PutRequest becomes a Raft entry without being encoded again.
type rawCodec struct{}

func (rawCodec) Name() string                  { return "proto" }
func (rawCodec) Marshal(v any) ([]byte, error) { return v.([]byte), nil }
func (rawCodec) Unmarshal(data []byte, v any) error {
	*v.(*[]byte) = data // grpc-go hands this kind of codec a copy.
	return nil
}

// decode returns fields 1 and 2 of a PutRequest or GetRequest.
func decode(message []byte) (key, value []byte, ok bool) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil, nil, false
		}
		_, _, tagSize := protowire.ConsumeTag(message)
		if kind == protowire.BytesType && number == 1 {
			key, _ = protowire.ConsumeBytes(message[tagSize:])
		} else if kind == protowire.BytesType && number == 2 {
			value, _ = protowire.ConsumeBytes(message[tagSize:])
		}
		message = message[size:]
	}
	return key, value, true
}

var errMalformed = status.Error(codes.InvalidArgument, "malformed request")

func method(name string, handle func(request []byte) ([]byte, error)) grpc.MethodDesc {
	handler := func(_ any, _ context.Context, receive func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		var request []byte
		if err := receive(&request); err != nil {
			return nil, err
		}
		return handle(request)
	}
	return grpc.MethodDesc{MethodName: name, Handler: handler}
}

func kvService(node *node) *grpc.ServiceDesc {
	put := func(request []byte) ([]byte, error) {
		if _, _, ok := decode(request); !ok {
			return nil, errMalformed
		}
		return node.propose(request)
	}
	get := func(request []byte) ([]byte, error) {
		key, _, ok := decode(request)
		if !ok {
			return nil, errMalformed
		}
		value, err := node.get(key)
		return protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), value), err
	}
	return &grpc.ServiceDesc{ServiceName: "kv.Store", Methods: []grpc.MethodDesc{method("Put", put), method("Get", get)}}
}

func ledgerService(node *node) *grpc.ServiceDesc {
	post := func(request []byte) ([]byte, error) {
		if !visitBatch(request, func(byte, record) {}) {
			return nil, errMalformed
		}
		now := binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(request)), uint64(time.Now().UnixNano()))
		return node.propose(append(now, request...))
	}
	return &grpc.ServiceDesc{ServiceName: "ledger.Ledger", Methods: []grpc.MethodDesc{method("Post", post), method("Audit", node.get)}}
}

// queueListener accepts the connections that route sends to it.
type queueListener struct {
	net.Listener
	queue chan net.Conn
}

func (l queueListener) Accept() (net.Conn, error) { return <-l.queue, nil }

// route peeks at the first byte: P starts the HTTP/2 preface, and the HTTP/1 endpoints take only GET.
// grpc-go's ServeHTTP could share the port too, but it is slower than the native transport.
func route(conn net.Conn, grpcQueue, httpQueue chan net.Conn) {
	var first [1]byte
	if raw, err := conn.(*net.TCPConn).SyscallConn(); err == nil {
		raw.Read(func(fd uintptr) bool {
			_, _, err := syscall.Recvfrom(int(fd), first[:], syscall.MSG_PEEK)
			return err != syscall.EAGAIN && err != syscall.EINTR
		})
	}
	if first[0] == 'P' {
		grpcQueue <- conn
	} else {
		httpQueue <- conn
	}
}

func main() {
	name := flag.String("name", "", "name of this member")
	dir := flag.String("data-dir", "", "data directory")
	clientURL := flag.String("listen-client-urls", "", "one URL for gRPC, /readyz and /metrics")
	cluster := flag.String("initial-cluster", "", "NAME=URL of each member, comma-separated, in the same order on all members")
	onDisk := flag.Bool("on-disk", false, "keep the state in Pebble instead of a map")
	isLedger := flag.Bool("ledger", false, "serve ledger.proto instead of kv.proto")
	for _, ignored := range []string{"advertise-client-urls", "listen-peer-urls", "initial-advertise-peer-urls", "log-level"} {
		flag.String(ignored, "", "ignored")
	}
	flag.Parse()
	var self uint64
	members := map[uint64]string{}
	for i, member := range strings.Split(*cluster, ",") {
		memberName, address, _ := strings.Cut(member, "=http://")
		members[uint64(i+1)] = address
		if memberName == *name {
			self = uint64(i + 1)
		}
	}
	if members[self] == "" || *dir == "" || *clientURL == "" {
		log.Fatal("--data-dir and --listen-client-urls are required, and --initial-cluster must contain --name")
	}
	debug.SetGCPercent(400) // Spend memory to save CPU.
	node := start(*dir, self, members, *onDisk, *isLedger)

	// Fixed windows turn off bandwidth probes, and workers save the stack growth of a new goroutine per request.
	server := grpc.NewServer(grpc.ForceServerCodec(rawCodec{}), grpc.NumStreamWorkers(256),
		grpc.StaticStreamWindowSize(1<<20), grpc.StaticConnWindowSize(16<<20))
	if *isLedger {
		server.RegisterService(ledgerService(node), nil)
	} else {
		server.RegisterService(kvService(node), nil)
	}
	http.HandleFunc("/readyz", func(w http.ResponseWriter, _ *http.Request) {
		if _, err := node.get(nil); status.Code(err) == codes.Unavailable {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	http.HandleFunc("/metrics", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "etcd_server_is_leader", map[bool]int{true: 1}[node.isLeader()])
	})

	listener, err := net.Listen("tcp", strings.TrimPrefix(*clientURL, "http://"))
	check(err)
	grpcQueue, httpQueue := make(chan net.Conn), make(chan net.Conn)
	go server.Serve(queueListener{listener, grpcQueue})
	go http.Serve(queueListener{listener, httpQueue}, nil)
	for {
		conn, err := listener.Accept()
		check(err)
		go route(conn, grpcQueue, httpQueue)
	}
}
