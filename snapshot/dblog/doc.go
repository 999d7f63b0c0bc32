// Package dblog is the format of a database's log in a bucket: its records, the chain that they form, the choice of a
// second, and the cut of the log's files there. It knows neither buckets nor servers, and never parses a log's bytes.
// It stands on wire. docs/spec/databases.md specifies it.
package dblog
