// MkDocs' search reads punctuation as operators, so `--max-txn-ops` and `lockstep::Table` would be syntax errors.
// This script removes the punctuation from each query before the search worker receives it.
document.addEventListener('DOMContentLoaded', () => {
  const send = searchWorker.postMessage.bind(searchWorker);
  searchWorker.postMessage = (message) => send({...message, query: message.query?.replace(/[^\w.']+|\.(?!\d)/g, ' ')});
});
