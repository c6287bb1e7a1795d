// This file shortens Porcupine's search, without letting it accept more histories.

package robustness

import (
	"slices"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
)

// dropUncommittedWrites removes each failed request that has a put which is not in the log. etcd does so too, but it keeps a transaction
// that also deletes a key, if any committed request deletes that key. Porcupine then tries that transaction at every later position.
//
// A failed request may have had no effect, so the history is linearizable if it is linearizable without that request.
func (h *history) dropUncommittedWrites() {
	if len(h.persisted) == 0 {
		return
	}
	isCommitted := map[model.PutOptions]bool{}
	for _, request := range h.persisted {
		for _, put := range putsOf(request) {
			isCommitted[put] = true
		}
	}
	isUncommitted := func(put model.PutOptions) bool { return !isCommitted[put] }
	for i, client := range h.clients {
		h.clients[i].KeyValue = slices.DeleteFunc(client.KeyValue, func(operation porcupine.Operation) bool {
			hasFailed := operation.Output.(model.MaybeEtcdResponse).Error != ""
			return hasFailed && slices.ContainsFunc(putsOf(operation.Input.(model.EtcdRequest)), isUncommitted)
		})
	}
}

// putsOf returns the key and value of each put in either branch. In the model, a single put is a transaction too.
func putsOf(request model.EtcdRequest) (puts []model.PutOptions) {
	if request.Type != model.Txn {
		return nil
	}
	for _, operation := range request.Txn.AllOperations() {
		if operation.Type == model.PutOperation {
			puts = append(puts, model.PutOptions{Key: operation.Put.Key, Value: operation.Put.Value})
		}
	}
	return puts
}
