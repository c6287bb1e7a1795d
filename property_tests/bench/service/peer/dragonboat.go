package main

import (
	"bufio"
	"context"
	"encoding/gob"
	"io"
	"maps"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/bloom"
	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	sm "github.com/lni/dragonboat/v4/statemachine"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	shard   = 1
	timeout = 10 * time.Second
)

// store is an in-memory map. As a concurrent state machine, it applies entries in batches and during a snapshot.
type store struct {
	mutex sync.RWMutex
	rows  map[string][]byte
}

func (s *store) Update(entries []sm.Entry) ([]sm.Entry, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, entry := range entries {
		key, value, _ := decode(entry.Cmd)
		s.rows[string(key)] = append([]byte{}, value...) // dragonboat owns Cmd.
	}
	return entries, nil
}

func (s *store) Lookup(key any) (any, error) {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	if value, found := s.rows[string(key.([]byte))]; found {
		return value, nil
	}
	return nil, nil
}

func (s *store) PrepareSnapshot() (any, error) { return maps.Clone(s.rows), nil }

func (s *store) SaveSnapshot(rows any, w io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	return gob.NewEncoder(w).Encode(rows)
}

func (s *store) RecoverFromSnapshot(r io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	clear(s.rows)
	return gob.NewDecoder(bufio.NewReader(r)).Decode(&s.rows)
}

func (s *store) Close() error { return nil }

type node struct {
	host    *dragonboat.NodeHost
	session *client.Session
	self    uint64
}

func start(dir string, self uint64, members map[uint64]string, onDisk, isLedger bool) *node {
	hostConfig := config.NodeHostConfig{NodeHostDir: dir, RaftAddress: members[self], RTTMillisecond: 100}
	hostConfig.Expert.LogDBFactory = tan.Factory // Faster than the default, Pebble. It syncs every batch of entries.
	// One Raft group needs one worker of each kind.
	hostConfig.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1}
	host, err := dragonboat.NewNodeHost(hostConfig)
	check(err)
	shardConfig := config.Config{
		ShardID: shard, ReplicaID: self, HeartbeatRTT: 1, ElectionRTT: 10, CheckQuorum: true,
		SnapshotEntries: 1_000_000, CompactionOverhead: 10_000,
	}
	if onDisk {
		create := func(_, _ uint64) sm.IOnDiskStateMachine {
			if isLedger {
				return &diskLedgerStore{diskStore{dir: dir + "/store", filter: bloom.FilterPolicy(10)}}
			}
			return &diskStore{dir: dir + "/store"}
		}
		check(host.StartOnDiskReplica(members, false, create, shardConfig))
	} else {
		create := func(_, _ uint64) sm.IConcurrentStateMachine {
			if isLedger {
				return newLedgerStore()
			}
			return &store{rows: map[string][]byte{}}
		}
		check(host.StartConcurrentReplica(members, false, create, shardConfig))
	}
	return &node{host, host.GetNoOPSession(shard), self}
}

// propose uses the asynchronous call, which needs no timer per request.
func (n *node) propose(command []byte) ([]byte, error) {
	pending, err := n.host.Propose(n.session, command, timeout)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	defer pending.Release()
	result := <-pending.AppliedC()
	if !result.Completed() {
		return nil, status.Error(codes.Unavailable, "the proposal was dropped or timed out")
	}
	return result.GetResult().Data, nil
}

// get is a linearizable lookup. The ledger takes an AuditRequest as the key.
func (n *node) get(key []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	value, err := n.host.SyncRead(ctx, shard, key)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	if value == nil {
		return nil, status.Error(codes.NotFound, "key not found")
	}
	return value.([]byte), nil
}

func (n *node) isLeader() bool {
	leader, _, known, err := n.host.GetLeaderID(shard)
	return err == nil && known && leader == n.self
}
