// This file collects the committed log from all members while the scenario runs, and compares their copies.

package robustness

import (
	"context"
	"fmt"
	"hash/crc32"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// These numbers come from core/api/log.proto. Reading four fields by number saves a code generator.
const (
	responseFirstRetained = 3
	responseEntries       = 6
	entryKind             = 2
	entryData             = 3

	kindCommand = 1
)

type logEntry struct {
	checksum uint32
	record   []byte // The command record is nil for ballast, and for entries that are not commands.
}

// logProgress says which entries a member still has, and up to which index they have been read.
type logProgress struct{ firstRetained, next uint64 }

type committedLog struct {
	mutex    sync.Mutex
	entries  map[uint64]logEntry
	progress map[*member]logProgress
	conflict error
}

func newCommittedLog() *committedLog {
	return &committedLog{entries: map[uint64]logEntry{}, progress: map[*member]logProgress{}}
}

// follow reads a member's log until the process ends. It repeats failed requests, because the faults stop members.
func (l *committedLog) follow(m *member) {
	for {
		// A UInt64Value has the encoding of a FollowRequest, and an Empty keeps the whole response as unknown fields.
		first := max(1, l.progressOf(m).next)
		var response emptypb.Empty
		err := m.client.ActiveConnection().Invoke(context.Background(), "/lockstep.Log/Follow", wrapperspb.UInt64(first), &response)
		if err == nil {
			l.add(m, first, parseFields(response.ProtoReflect().GetUnknown()))
		}
		time.Sleep(pollInterval)
	}
}

func (l *committedLog) add(m *member, index uint64, response fields) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, encoded := range response.bytes[responseEntries] {
		entry := logEntry{checksum: crc32.ChecksumIEEE(encoded)}
		if parsed := parseFields(encoded); parsed.numbers[entryKind] == kindCommand && len(encoded) < ballastBytes {
			entry.record = append(entry.record, parsed.bytes[entryData][0]...)
		}
		if earlier, isKnown := l.entries[index]; isKnown && earlier.checksum != entry.checksum {
			l.conflict = fmt.Errorf("members differ at log index %d", index)
		}
		l.entries[index] = entry
		index++
	}
	// A member that has installed a snapshot lacks the entries before it. The other members have supplied them.
	firstRetained := response.numbers[responseFirstRetained]
	l.progress[m] = logProgress{firstRetained: firstRetained, next: max(index, firstRetained)}
}

func (l *committedLog) progressOf(m *member) logProgress {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.progress[m]
}

func (l *committedLog) checkAgreement() error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.conflict
}

// waitUntilCollectedFrom returns the member's applied index, once its log has been read that far.
func (c *cluster) waitUntilCollectedFrom(m *member) (applied uint64) {
	c.waitUntil(m.url+" reports its status", func(ctx context.Context) bool {
		status, err := m.client.Status(ctx, m.url)
		if err == nil {
			applied = status.RaftAppliedIndex
		}
		return err == nil
	})
	c.waitUntil(m.url+" has served its log", func(context.Context) bool { return c.log.progressOf(m).next > applied })
	return applied
}

func (c *cluster) waitUntilLogIsCollected() {
	for _, m := range c.members {
		c.waitUntilCollectedFrom(m)
	}
}

// fields holds the varint fields and the length-delimited fields of a protobuf message.
type fields struct {
	numbers map[protowire.Number]uint64
	bytes   map[protowire.Number][][]byte
}

func parseFields(message []byte) fields {
	parsed := fields{numbers: map[protowire.Number]uint64{}, bytes: map[protowire.Number][][]byte{}}
	for len(message) > 0 {
		field, wireType, size := protowire.ConsumeField(message)
		if size < 0 {
			panic(protowire.ParseError(size))
		}
		value := message[protowire.SizeTag(field):size]
		switch wireType {
		case protowire.VarintType:
			parsed.numbers[field], _ = protowire.ConsumeVarint(value)
		case protowire.BytesType:
			content, _ := protowire.ConsumeBytes(value)
			parsed.bytes[field] = append(parsed.bytes[field], content)
		}
		message = message[size:]
	}
	return parsed
}
