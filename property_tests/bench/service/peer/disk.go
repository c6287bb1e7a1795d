package main

import (
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"slices"

	"github.com/cockroachdb/pebble"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

// No client's key has this length.
var appliedKey = []byte("applied index")

// diskStore keeps the rows in Pebble. As in Lockstep, the Raft log makes a write durable, so the store has no log of its own.
type diskStore struct {
	dir    string
	filter pebble.FilterPolicy // nil: none, which suits blind writes
	db     *pebble.DB
}

func (s *diskStore) Open(<-chan struct{}) (applied uint64, err error) {
	options := &pebble.Options{DisableWAL: true, MemTableSize: 16 << 20, Cache: pebble.NewCache(64 << 20),
		Levels: []pebble.LevelOptions{{Compression: pebble.NoCompression, FilterPolicy: s.filter}}}
	if s.db, err = pebble.Open(s.dir, options); err != nil {
		return 0, err
	}
	index, err := s.Lookup(appliedKey)
	if index == nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(index.([]byte)), nil
}

func (s *diskStore) Update(entries []sm.Entry) ([]sm.Entry, error) {
	batch := s.db.NewBatch()
	for _, entry := range entries {
		key, value, _ := decode(entry.Cmd)
		batch.Set(key, value, nil)
	}
	return entries, commit(batch, entries)
}

// commit writes and closes the batch that has the changes of these entries.
func commit(batch *pebble.Batch, entries []sm.Entry) error {
	defer batch.Close()
	batch.Set(appliedKey, binary.BigEndian.AppendUint64(nil, entries[len(entries)-1].Index), nil)
	return batch.Commit(pebble.NoSync)
}

func (s *diskStore) Lookup(key any) (any, error) {
	value, closer, err := s.db.Get(key.([]byte))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer closer.Close()
	return slices.Clone(value), nil
}

func (s *diskStore) Sync() error { return s.db.Flush() }

func (s *diskStore) PrepareSnapshot() (any, error) { return s.db.NewSnapshot(), nil }

func (s *diskStore) SaveSnapshot(prepared any, w io.Writer, _ <-chan struct{}) error {
	snapshot := prepared.(*pebble.Snapshot)
	defer snapshot.Close()
	rows, encoder := snapshot.NewIter(nil), gob.NewEncoder(w)
	var err error
	for rows.First(); rows.Valid() && err == nil; rows.Next() {
		err = encoder.Encode([2][]byte{rows.Key(), rows.Value()})
	}
	return errors.Join(err, rows.Close())
}

// The service never deletes a key, so the snapshot overwrites every row.
func (s *diskStore) RecoverFromSnapshot(r io.Reader, _ <-chan struct{}) error {
	batch, decoder := s.db.NewBatch(), gob.NewDecoder(r)
	defer batch.Close()
	for {
		var row [2][]byte
		if err := decoder.Decode(&row); err == io.EOF {
			return errors.Join(batch.Commit(pebble.NoSync), s.Sync())
		} else if err != nil {
			return err
		}
		batch.Set(row[0], row[1], nil)
	}
}

func (s *diskStore) Close() error { return s.db.Close() }
