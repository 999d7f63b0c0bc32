// Package bucket says what the rows of a table mean: buckets, objects and their versions, uploads and locks.
// It knows nothing of HTTP, access keys or nodes, and stands on package table. A Bucket and an Editor are
// valid only within the view or transaction that opened them, so a caller's checks and changes are atomic.
package bucket
