// Package logstore keeps the logs of buckets as append-only files on the main volume, with their fences and stubs.
// It knows the order of writes and the limits on files; it parses no log, and does not know who may ask or what
// is certified. All that it records besides a log's bytes is in the names of empty files, so it has no database.
package logstore
