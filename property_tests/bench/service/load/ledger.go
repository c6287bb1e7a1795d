package main

import (
	"errors"
	"math/rand/v2"

	"google.golang.org/protobuf/encoding/protowire"
)

const (
	currency    = 978
	idsPerAudit = 1000
)

// totals adds up the responses of Audit, by the number of the field.
var totals [6]uint64

var totalNames = map[string]int{"accounts": 1, "transfers": 2, "debits": 3, "credits": 4, "amounts": 5}

func appendNumber(message []byte, number protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(message, number, protowire.VarintType), value)
}

func appendUserData(message []byte, number protowire.Number) []byte {
	return protowire.AppendFixed64(protowire.AppendTag(message, number, protowire.Fixed64Type), rand.Uint64()|1)
}

// post fills a Batch. Its items have consecutive IDs, and less than 128 bytes each.
func post(c *client, number protowire.Number, appendFields func(item []byte, id uint64) []byte) {
	c.path, c.check = "/ledger.Ledger/Post", expectNoFailures
	count := uint64(*batch)
	first := *firstKey + keysUsed.Add(count) - count
	for id := first; id < first+count; id++ {
		c.request = append(protowire.AppendTag(c.request, number, protowire.BytesType), 0)
		begin := len(c.request)
		c.request = appendFields(appendNumber(c.request, 1, id), id)
		c.request[begin-1] = byte(len(c.request) - begin)
	}
}

func expectNoFailures(response []byte) error {
	if len(response) > 0 {
		return errors.New("the ledger has refused an item")
	}
	return nil
}

func createAccounts(c *client) {
	post(c, 1, func(item []byte, _ uint64) []byte {
		return appendNumber(appendNumber(appendUserData(item, 4), 5, currency), 6, 10)
	})
}

// The accounts are two different ones out of 1 to --keys. The amount follows from the ID, so that an audit knows the sum.
func postTransfers(c *client) {
	post(c, 2, func(item []byte, id uint64) []byte {
		debit := rand.Uint64N(*keys)
		credit := (debit + 1 + rand.Uint64N(*keys-1)) % *keys
		item = appendNumber(appendNumber(appendNumber(item, 2, 1+debit), 3, 1+credit), 4, 1+id%100)
		return appendNumber(appendNumber(appendUserData(item, 5), 6, currency), 7, 10)
	})
}

func audit(c *client) {
	c.path, c.check = "/ledger.Ledger/Audit", addTotals
	c.request = appendNumber(c.request, 1, keysUsed.Add(idsPerAudit)-idsPerAudit)
}

// The audit uses one connection, so only one goroutine calls this.
func addTotals(response []byte) error {
	for _, number := range totalNames {
		value, _ := protowire.ConsumeVarint(fieldOf(response, protowire.Number(number)))
		totals[number] += value
	}
	return nil
}
