package main

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/encoding/protowire"
)

// A client has one request in flight. Its workload writes the next one, and may read the last response.
type client struct {
	path     string
	metadata []hpack.HeaderField
	request  []byte
	response []byte
	check    func(response []byte) error // nil: any response will do

	step    uint64    // the number of requests that it has sent
	since   time.Time // when it became free, or when its request was due
	session string
}

var workloads = map[string]func(*client){
	"put": put, "get": get, "session": putInSession, "key": putWithKey,
	"queue":    putTakeAck,
	"accounts": createAccounts, "transfers": postTransfers, "audit": audit,
}

var (
	keysUsed atomic.Uint64
	noise    = make([]byte, 1<<20) // Values are random slices of this, so they do not repeat for a key.
)

func appendKey(message []byte) []byte {
	number := keysUsed.Add(1) - 1
	if *keys > 0 {
		number = rand.Uint64N(*keys)
	}
	return binary.BigEndian.AppendUint64(append(message, 1<<3|2, 8), *firstKey+number)
}

func appendValue(message []byte, number protowire.Number) []byte {
	value := noise[rand.IntN(len(noise)-*valueSize):][:*valueSize]
	return protowire.AppendBytes(protowire.AppendTag(message, number, protowire.BytesType), value)
}

// fieldOf returns the encoded value of a field, or nil.
func fieldOf(message []byte, wanted protowire.Number) []byte {
	for len(message) > 0 {
		number, _, size := protowire.ConsumeField(message)
		if size < 0 {
			break
		}
		if number == wanted {
			return message[protowire.SizeTag(number):size]
		}
		message = message[size:]
	}
	return nil
}

func put(c *client) {
	c.path, c.request = *putPath, appendValue(appendKey(c.request), 2)
}

func get(c *client) {
	c.path, c.request = "/kv.Store/Get", appendKey(c.request)
}

func putInSession(c *client) {
	if c.step == 0 {
		c.path = "/lockstep.Sessions/Open"
		return
	}
	if c.step == 1 {
		c.session, _ = protowire.ConsumeString(fieldOf(c.response, 1))
	}
	put(c)
	c.metadata = append(c.metadata[:0],
		hpack.HeaderField{Name: "lockstep-session", Value: c.session},
		hpack.HeaderField{Name: "lockstep-sequence", Value: strconv.FormatUint(c.step, 10)})
}

// The key is as long as a UUID.
func putWithKey(c *client) {
	put(c)
	key := fmt.Sprintf("%018x%018x", rand.Uint64(), rand.Uint64())
	c.metadata = append(c.metadata[:0], hpack.HeaderField{Name: "idempotency-key", Value: key})
}

// Each client takes only after it has put, so no Take has to wait.
func putTakeAck(c *client) {
	switch c.step % 3 {
	case 0:
		c.path, c.request = "/jobs.Queue/Put", appendValue(c.request, 1)
	case 1:
		c.path = "/jobs.Queue/Take"
	case 2:
		c.path = "/jobs.Queue/Ack"
		c.request = append(protowire.AppendTag(c.request, 1, protowire.VarintType), fieldOf(c.response, 1)...)
		c.request = append(protowire.AppendTag(c.request, 2, protowire.VarintType), fieldOf(c.response, 3)...)
	}
}
