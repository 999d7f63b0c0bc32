// Package bucketvault is a vault as the table under its buckets needs it, for a process that lives for months.
// It does not know what a manifest, a log or a row means. It stands on vault, and on package commits for all
// that only reads.
package bucketvault
