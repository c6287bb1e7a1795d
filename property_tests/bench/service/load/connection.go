package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	prefixSize      = 5 // of a gRPC message
	frameSizeMax    = 16384
	responseTimeout = 30 * time.Second
)

var requestsSent atomic.Uint64

// A connection carries the requests of several clients.
type connection struct {
	conn    net.Conn
	in      *bufio.Reader
	out     *bufio.Writer // It keeps its first error, so only Flush is checked.
	framer  *http2.Framer
	headers bytes.Buffer
	encoder *hpack.Encoder
	decoder *hpack.Decoder

	free       []*client
	busy       map[uint32]*client
	stream     uint32 // the next one
	sendWindow int
	received   uint32 // since the last WINDOW_UPDATE
	status     string // of the last trailers
	message    string
	latencies  []time.Duration
}

func dial(clientCount int) (*connection, error) {
	conn, err := net.DialTimeout("tcp", *address, 5*time.Second)
	if err != nil {
		return nil, err
	}
	c := &connection{conn: conn, in: bufio.NewReaderSize(conn, 64<<10), out: bufio.NewWriterSize(conn, 256<<10),
		busy: map[uint32]*client{}, stream: 1, sendWindow: 65535}
	c.framer = http2.NewFramer(c.out, c.in)
	c.framer.SetReuseFrames()
	c.encoder = hpack.NewEncoder(&c.headers)
	c.decoder = hpack.NewDecoder(4096, func(field hpack.HeaderField) {
		switch field.Name {
		case "grpc-status":
			c.status = field.Value
		case "grpc-message":
			c.message = field.Value
		}
	})
	for range clientCount {
		c.free = append(c.free, &client{})
	}
	c.out.WriteString(http2.ClientPreface)
	c.framer.WriteSettings()
	c.framer.WriteWindowUpdate(0, 1<<30)
	return c, nil
}

// send starts the next request of a free client.
func (c *connection) send(due time.Time) {
	client := c.free[len(c.free)-1]
	c.free = c.free[:len(c.free)-1]
	// A request that had to wait for a client counts from when it was due. The lateness of our own timer does not count.
	if *rate > 0 && client.since.After(due) {
		client.since = due
	} else {
		client.since = time.Now()
	}
	client.request = append(client.request[:0], 0, 0, 0, 0, 0)
	workloads[*workloadName](client)
	binary.BigEndian.PutUint32(client.request[1:], uint32(len(client.request)-prefixSize))
	client.step++
	client.response = client.response[:0]

	c.headers.Reset()
	for _, field := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", client.path}, {":authority", *address},
		{"content-type", "application/grpc"}, {"te", "trailers"}} {
		c.encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
	}
	for _, field := range client.metadata {
		c.encoder.WriteField(field)
	}
	c.framer.WriteHeaders(http2.HeadersFrameParam{StreamID: c.stream, BlockFragment: c.headers.Bytes(), EndHeaders: true})
	for rest := client.request; len(rest) > 0; {
		size := min(len(rest), frameSizeMax)
		c.framer.WriteData(c.stream, size == len(rest), rest[:size])
		rest = rest[size:]
	}
	c.sendWindow -= len(client.request)
	c.busy[c.stream] = client
	c.stream += 2
}

func (c *connection) finish(stream uint32) error {
	client := c.busy[stream]
	if c.status != "0" {
		return fmt.Errorf("%s failed with status %s: %s", client.path, c.status, c.message)
	}
	if client.check != nil {
		if err := client.check(client.response); err != nil {
			return err
		}
	}
	c.status = ""
	now := time.Now()
	c.latencies = append(c.latencies, now.Sub(client.since))
	client.since = now
	delete(c.busy, stream)
	c.free = append(c.free, client)
	return nil
}

// receive handles one frame. Headers and messages are small enough to fit in one.
func (c *connection) receive() error {
	frame, err := c.framer.ReadFrame()
	switch frame := frame.(type) {
	case *http2.HeadersFrame:
		if _, err = c.decoder.Write(frame.HeaderBlockFragment()); err == nil {
			err = c.decoder.Close()
		}
		if err == nil && frame.StreamEnded() {
			err = c.finish(frame.StreamID)
		}
	case *http2.DataFrame:
		if data := frame.Data(); len(data) >= prefixSize {
			client := c.busy[frame.StreamID]
			client.response = append(client.response, data[prefixSize:]...)
		}
		if c.received += frame.Length; c.received >= 1<<20 {
			c.framer.WriteWindowUpdate(0, c.received)
			c.received = 0
		}
	case *http2.WindowUpdateFrame:
		if frame.StreamID == 0 {
			c.sendWindow += int(frame.Increment)
		}
	case *http2.SettingsFrame:
		if !frame.IsAck() {
			c.framer.WriteSettingsAck()
		}
	case *http2.PingFrame:
		if !frame.IsAck() {
			c.framer.WritePing(true, frame.Data)
		}
	case *http2.RSTStreamFrame, *http2.GoAwayFrame:
		err = fmt.Errorf("the server sent %v", frame)
	}
	return err
}

// wait flushes the output, and returns whether input has arrived before the deadline.
func (c *connection) wait(deadline time.Time) (bool, error) {
	if err := c.out.Flush(); err != nil {
		return false, err
	}
	c.conn.SetReadDeadline(deadline)
	_, err := c.in.Peek(1)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return false, nil
	}
	c.conn.SetReadDeadline(time.Now().Add(responseTimeout))
	return err == nil, err
}

func isOver() bool {
	return (*requests > 0 && requestsSent.Add(1) > *requests) || (*duration > 0 && time.Since(began) >= *duration)
}

// drive runs one of `count` connections until the run is over, or until its first error.
func drive(number, count int) ([]time.Duration, error) {
	c, err := dial((*clients + number) / count)
	if err != nil {
		return nil, err
	}
	defer c.conn.Close()
	var interval time.Duration
	if *rate > 0 {
		interval = time.Second / time.Duration(*rate)
	}
	due, more := began.Add(time.Duration(number)*interval), true
	maySend := func() bool { return more && len(c.free) > 0 && c.sendWindow >= max(*valueSize, *batch*itemSizeMax)+32 }
	for {
		for maySend() && (*rate == 0 || time.Until(due) <= 0) {
			if more = !isOver(); more {
				c.send(due)
				due = due.Add(time.Duration(count) * interval)
			}
		}
		if !more && len(c.busy) == 0 {
			return c.latencies, nil
		}
		hasInput := c.in.Buffered() > 0
		if !hasInput && maySend() {
			hasInput, err = c.wait(due)
		} else if !hasInput {
			if hasInput, err = c.wait(time.Now().Add(responseTimeout)); !hasInput && err == nil {
				err = fmt.Errorf("the server has not responded for %v", responseTimeout)
			}
		}
		if hasInput {
			err = c.receive()
		}
		if err != nil {
			return c.latencies, err
		}
	}
}
