// This file turns the committed log into the "persisted requests" that etcd's validators replay. It writes the log as an etcd WAL, so
// that etcd's own code decides what each request means to the model.

package robustness

import (
	"encoding/binary"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// requestFields maps a command's type byte (docs/formats/etcd-command.md) to its field in etcd's InternalRaftRequest.
var requestFields = map[byte]protoreflect.Name{1: "put", 2: "delete_range", 4: "txn", 5: "compaction", 7: "lease_grant", 8: "lease_revoke"}

// The model knows nothing about member attributes, the cluster version, lease checkpoints and the feature level.
var ignoredCommands = []byte{3, 6, 9, 10}

func persistedRequests(t *testing.T, log *committedLog) []model.EtcdRequest {
	log.mutex.Lock()
	defer log.mutex.Unlock()
	term, last := uint64(1), slices.Max(slices.Collect(maps.Keys(log.entries)))
	var entries []*raftpb.Entry
	for index := uint64(1); index <= last; index++ {
		entry, isCollected := log.entries[index]
		require.True(t, isCollected, "no member has served log index %d", index)
		data, err := toEtcdEntry(entry.record)
		require.NoError(t, err, "at log index %d", index)
		entries = append(entries, &raftpb.Entry{Index: new(index), Term: &term, Data: data})
	}

	dataDir := filepath.Join(*folder, "log-as-etcd")
	writer, err := wal.Create(zap.NewNop(), filepath.Join(dataDir, "member", "wal"), nil)
	require.NoError(t, err)
	require.NoError(t, writer.Save(&raftpb.HardState{Term: &term, Commit: &last}, entries))
	require.NoError(t, writer.Close())
	requests, err := report.PersistedRequests(zap.NewNop(), []string{dataDir})
	require.NoError(t, err)
	return requests
}

// toEtcdEntry converts a command record (docs/formats/command.md). A command that no scenario causes, such as an alarm, is an error.
func toEtcdEntry(record []byte) ([]byte, error) {
	const userLengthOffset, userOffset = 17, 21
	if record == nil {
		return nil, nil
	}
	if record[0] != 1 {
		return nil, fmt.Errorf("the command record has the unknown version %d", record[0])
	}
	command := record[userOffset+binary.LittleEndian.Uint32(record[userLengthOffset:]):]
	if slices.Contains(ignoredCommands, command[0]) {
		return nil, nil
	}
	name, isExpected := requestFields[command[0]]
	if !isExpected {
		return nil, fmt.Errorf("the log has an unexpected command of type %d", command[0])
	}
	request := new(pb.InternalRaftRequest).ProtoReflect()
	field := request.Mutable(request.Descriptor().Fields().ByName(name))
	if err := proto.Unmarshal(command[1:], field.Message().Interface()); err != nil {
		return nil, err
	}
	return proto.Marshal(request.Interface())
}
