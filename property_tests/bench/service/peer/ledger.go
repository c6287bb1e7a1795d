package main

import (
	"encoding/binary"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
)

const idsPerAudit = 1000

// The fields of the messages in ledger.proto, which are all numbers. Position 0 is unused.
type record [9]uint64

const (
	fieldID      = 1
	fieldCreated = 8

	accountDebits, accountCredits, accountCurrency, accountMustNotOverdraw = 2, 3, 5, 7
	transferDebit, transferCredit, transferAmount, transferCurrency        = 2, 3, 4, 6
)

// The tables, which are also the fields of a Batch and of Failures.
const accounts, transfers = 1, 2

func decodeRecord(message []byte) (fields record, ok bool) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeTag(message)
		if size < 0 || int(number) >= len(fields) {
			return fields, false
		}
		message = message[size:]
		if kind == protowire.Fixed64Type {
			fields[number], size = protowire.ConsumeFixed64(message)
		} else {
			fields[number], size = protowire.ConsumeVarint(message)
		}
		if size < 0 {
			return fields, false
		}
		message = message[size:]
	}
	return fields, true
}

func appendRecord(message []byte, fields record) []byte {
	for number, value := range fields {
		if value != 0 {
			message = protowire.AppendVarint(protowire.AppendTag(message, protowire.Number(number), protowire.VarintType), value)
		}
	}
	return message
}

// visitBatch returns false if the batch is malformed.
func visitBatch(batch []byte, visit func(table byte, item record)) bool {
	for len(batch) > 0 {
		table := batch[0] >> 3
		message, size := protowire.ConsumeBytes(batch[1:])
		item, ok := decodeRecord(message)
		if size < 0 || !ok || (table != accounts && table != transfers) {
			return false
		}
		visit(table, item)
		batch = batch[1+size:]
	}
	return true
}

// books is where a ledger keeps its records.
type books interface {
	get(table byte, id uint64) (record, bool)
	put(table byte, item record)
}

// postBatch applies a command, which is the proposer's time and a Batch. It returns the Failures.
func postBatch(b books, command []byte) (failures []byte) {
	visitBatch(command[8:], func(table byte, item record) {
		item[fieldCreated] = binary.BigEndian.Uint64(command)
		if _, exists := b.get(table, item[fieldID]); exists || (table == transfers && !book(b, item)) {
			failures = protowire.AppendVarint(protowire.AppendTag(failures, protowire.Number(table), protowire.VarintType), item[fieldID])
			return
		}
		if table == accounts {
			item[accountDebits], item[accountCredits] = 0, 0
		}
		b.put(table, item)
	})
	return failures
}

func book(b books, transfer record) bool {
	debit, hasDebit := b.get(accounts, transfer[transferDebit])
	credit, hasCredit := b.get(accounts, transfer[transferCredit])
	currency, amount := transfer[transferCurrency], transfer[transferAmount]
	if !hasDebit || !hasCredit || debit[fieldID] == credit[fieldID] || debit[accountCurrency] != currency || credit[accountCurrency] != currency {
		return false
	}
	if amount > math.MaxUint64-debit[accountDebits] || amount > math.MaxUint64-credit[accountCredits] {
		return false
	}
	debit[accountDebits] += amount
	credit[accountCredits] += amount
	if debit[accountMustNotOverdraw] != 0 && debit[accountDebits] > debit[accountCredits] {
		return false
	}
	b.put(accounts, debit)
	b.put(accounts, credit)
	return true
}

// auditBooks returns the Totals for an AuditRequest.
func auditBooks(b books, request []byte) []byte {
	fields, _ := decodeRecord(request)
	var totals record
	for offset := range uint64(idsPerAudit) {
		if account, exists := b.get(accounts, fields[1]+offset); exists {
			totals[1]++
			totals[3] += account[accountDebits]
			totals[4] += account[accountCredits]
		}
		if transfer, exists := b.get(transfers, fields[1]+offset); exists {
			totals[2]++
			totals[5] += transfer[transferAmount]
		}
	}
	return appendRecord(nil, totals)
}
