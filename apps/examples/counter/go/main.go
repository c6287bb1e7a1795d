// Increments a counter with grpc-go. Usage: counter HOST:PORT,... NAME COUNT
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	_ "google.golang.org/grpc/health" // enables the service configuration's health check
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"counter/counterpb"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: counter HOST:PORT,... NAME COUNT")
	}
	var addresses []resolver.Address
	for _, endpoint := range strings.Split(os.Args[1], ",") {
		addresses = append(addresses, resolver.Address{Addr: endpoint})
	}
	members := manual.NewBuilderWithScheme("members")
	members.InitialState(resolver.State{Addresses: addresses})
	channel := must(grpc.NewClient("members:///counter",
		grpc.WithResolvers(members),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(string(must(os.ReadFile("../service_config.json")))),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second})))
	defer channel.Close()

	counters := counterpb.NewCountersClient(channel)
	for range must(strconv.Atoi(os.Args[3])) {
		// gRPC sends the same key with every retry of this call.
		ctx := metadata.AppendToOutgoingContext(context.Background(), "idempotency-key", uuid.NewString())
		fmt.Println(must(counters.Increment(ctx, &counterpb.Name{Name: os.Args[2]})).Value)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
