// Package tablestore keeps a table in a vault. Transactions are appended to a journal at the nodes, and a
// commit in the ledger about once an hour makes its logs ordinary segments. docs/buckets.md specifies it.
package tablestore
