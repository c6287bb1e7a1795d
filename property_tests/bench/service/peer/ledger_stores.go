package main

import (
	"bufio"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"maps"
	"sync"

	"github.com/cockroachdb/pebble"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

// ledgerStore keeps the books in maps.
type ledgerStore struct {
	mutex  sync.RWMutex
	tables [3]map[uint64]record
}

func newLedgerStore() *ledgerStore {
	return &ledgerStore{tables: [3]map[uint64]record{{}, {}, {}}}
}

func (s *ledgerStore) get(table byte, id uint64) (record, bool) {
	item, exists := s.tables[table][id]
	return item, exists
}

func (s *ledgerStore) put(table byte, item record) { s.tables[table][item[fieldID]] = item }

func (s *ledgerStore) Update(entries []sm.Entry) ([]sm.Entry, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for i := range entries {
		entries[i].Result.Data = postBatch(s, entries[i].Cmd)
	}
	return entries, nil
}

func (s *ledgerStore) Lookup(request any) (any, error) {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	return auditBooks(s, request.([]byte)), nil
}

func (s *ledgerStore) PrepareSnapshot() (any, error) {
	return [3]map[uint64]record{{}, maps.Clone(s.tables[accounts]), maps.Clone(s.tables[transfers])}, nil
}

func (s *ledgerStore) SaveSnapshot(tables any, w io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	return gob.NewEncoder(w).Encode(tables)
}

// The ledger never deletes a record, so the snapshot overwrites each one.
func (s *ledgerStore) RecoverFromSnapshot(r io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return gob.NewDecoder(bufio.NewReader(r)).Decode(&s.tables)
}

func (s *ledgerStore) Close() error { return nil }

// pebbleBooks reads from a database, or from an indexed batch that also sees its own writes.
type pebbleBooks struct {
	reader pebble.Reader
	batch  *pebble.Batch
	key    [9]byte
	value  []byte
}

func (b *pebbleBooks) keyOf(table byte, id uint64) []byte {
	return binary.BigEndian.AppendUint64(append(b.key[:0], table), id)
}

func (b *pebbleBooks) get(table byte, id uint64) (record, bool) {
	value, closer, err := b.reader.Get(b.keyOf(table, id))
	if errors.Is(err, pebble.ErrNotFound) {
		return record{}, false
	}
	check(err)
	defer closer.Close()
	return decodeRecord(value)
}

func (b *pebbleBooks) put(table byte, item record) {
	b.value = appendRecord(b.value[:0], item)
	check(b.batch.Set(b.keyOf(table, item[fieldID]), b.value, nil))
}

// diskLedgerStore keeps the books in Pebble.
type diskLedgerStore struct{ diskStore }

func (s *diskLedgerStore) Update(entries []sm.Entry) ([]sm.Entry, error) {
	batch := s.db.NewIndexedBatch()
	b := &pebbleBooks{reader: batch, batch: batch}
	for i := range entries {
		entries[i].Result.Data = postBatch(b, entries[i].Cmd)
	}
	return entries, commit(batch, entries)
}

func (s *diskLedgerStore) Lookup(request any) (any, error) {
	snapshot := s.db.NewSnapshot()
	defer snapshot.Close()
	return auditBooks(&pebbleBooks{reader: snapshot}, request.([]byte)), nil
}
