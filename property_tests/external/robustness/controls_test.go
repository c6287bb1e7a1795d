// This file defines the controls: defects that make a sound cluster look faulty. robustness_test.py lists the verdict that each must get.

package robustness

import (
	"bytes"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"google.golang.org/grpc/encoding"
	protocodec "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/types/known/emptypb"
)

type control struct {
	changeMessage func(any)           // It sees each gRPC message between the recording clients and the network.
	changeHistory func(*history) bool // It reports whether it has found something to change.
	needsSnapshot bool
}

var controls = map[string]control{
	"None": {},

	"StaleRead": {changeMessage: onMessage(func(r *pb.RangeRequest) { r.Serializable = true })},
	"WrongHash": {changeMessage: onMessage(func(r *pb.HashKVResponse) { r.Hash ^= uint32(r.Header.MemberId) })},
	"WrongLog":  {changeMessage: onMessage(corruptOneLogEntry)},

	"WrongPastRead": {changeHistory: corruptPastRead},

	// etcd reports only the first broken watch guarantee, so each of these makes one precise change to a recorded watch.
	"ForeignEvent":   {changeHistory: onWatch(func(w *watch) { w.Responses[1].Events[0].Key = "foreign" })},
	"SwappedEvents":  {changeHistory: onWatch(func(w *watch) { slices.Reverse(w.Responses[:2]) })},
	"RepeatedEvent":  {changeHistory: onWatch(repeatEvent)},
	"SplitRevision":  {changeHistory: onWatch(splitRevision)},
	"EarlyProgress":  {changeHistory: onWatch(notifyEarly)},
	"LostFirstEvent": {changeHistory: onWatch(func(w *watch) { w.Responses[0].Events = nil })},
	"LostEvent":      {changeHistory: onWatch(func(w *watch) { w.Responses[1].Events = nil })},
	"WrongCreate":    {changeHistory: onWatch(invertIsCreate)},
	"WrongPrevious":  {changeHistory: onWatch(inventPreviousValue)},

	// These show that a scenario does not pass when a part of it has not happened.
	"NoSnapshot": {needsSnapshot: true},
	"NoLog":      {changeHistory: func(h *history) bool { h.persisted = nil; return true }},
	"NoTime":     {changeHistory: func(h *history) bool { h.timeout = time.Nanosecond; return true }},
}

// installCodec must be called before the first connection is opened.
func (c control) installCodec() {
	if c.changeMessage != nil {
		encoding.RegisterCodecV2(changingCodec{encoding.GetCodecV2(protocodec.Name), c.changeMessage})
	}
}

type changingCodec struct {
	encoding.CodecV2
	change func(any)
}

func (c changingCodec) Marshal(message any) (mem.BufferSlice, error) {
	c.change(message)
	return c.CodecV2.Marshal(message)
}

func (c changingCodec) Unmarshal(data mem.BufferSlice, message any) error {
	err := c.CodecV2.Unmarshal(data, message)
	if err == nil {
		c.change(message)
	}
	return err
}

func onMessage[T any](change func(T)) func(any) {
	return func(message any) {
		if typed, matches := message.(T); matches {
			change(typed)
		}
	}
}

var logCorruption sync.Once

// corruptOneLogEntry changes one member's copy of the put with which etcd's traffic ends.
func corruptOneLogEntry(response *emptypb.Empty) {
	encoded := response.ProtoReflect().GetUnknown()
	if offset := bytes.Index(encoded, []byte("tombstone")); offset >= 0 {
		logCorruption.Do(func() { encoded[offset] = 'T' })
	}
}

// corruptPastRead changes a value in one read of an old revision. At the current revision, Porcupine would reject the read first.
func corruptPastRead(h *history) bool {
	for _, client := range h.clients {
		for _, operation := range client.KeyValue {
			request, response := operation.Input.(model.EtcdRequest).Range, operation.Output.(model.MaybeEtcdResponse)
			isPastRead := request != nil && request.Revision > 0 && request.Revision < response.Revision
			if isPastRead && response.Range != nil && len(response.Range.KVs) > 0 {
				response.Range.KVs[0].Value = model.ToValueOrHash("invented")
				return true
			}
		}
	}
	return false
}

type watch = model.WatchOperation

// onWatch changes one watch that has a key prefix, a start revision and three or more responses with events. It removes the watch's
// other responses first, which breaks no guarantee.
func onWatch(change func(*watch)) func(*history) bool {
	return func(h *history) bool {
		for _, client := range h.clients {
			for i, w := range client.Watch {
				w.Responses = slices.DeleteFunc(slices.Clone(w.Responses), func(r model.WatchResponse) bool { return len(r.Events) == 0 })
				if w.Request.WithPrefix && w.Request.Key != "" && w.Request.Revision > 0 && len(w.Responses) >= 3 {
					change(&w)
					client.Watch[i] = w
					return true
				}
			}
		}
		return false
	}
}

func repeatEvent(w *watch) {
	events := w.Responses[1].Events
	w.Responses[1].Events = slices.Insert(events, 0, events[0])
}

// splitRevision delivers another key of the second response's first revision in the first response.
func splitRevision(w *watch) {
	event := w.Responses[1].Events[0]
	event.Key += "-sibling"
	w.Responses[0].Events = append(w.Responses[0].Events, event)
}

func notifyEarly(w *watch) {
	w.Responses = slices.Insert(w.Responses, 1, model.WatchResponse{IsProgressNotify: true, Revision: w.Responses[1].Events[0].Revision})
}

func invertIsCreate(w *watch) {
	event := &w.Responses[1].Events[0]
	event.IsCreate = !event.IsCreate
}

func inventPreviousValue(w *watch) {
	w.Request.WithPrevKV = true
	w.Responses[1].Events[0].PrevValue = &model.ValueRevision{Value: model.ToValueOrHash("invented")}
}
