// Package loss holds the one rule of when a loss is sudden, for backups, buckets and pins. It knows counts, sizes and
// fingerprints, and neither vaults nor tables. Any reader of the data can apply it, since it needs no record of the writer.
package loss
