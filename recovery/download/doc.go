// Package download reads an off-site copy on the worst day. It chooses among the versions that a provider has, and
// brings the ledger and the segments that are needed into a folder that is laid out as a volume, or reads ranges of them.
// It never writes to the copy. It stands on offsite/remote and offsite/layout, and leaves all decryption to recovery/offline.
//
// Anyone with the bucket's key can add delete markers, versions and names. So of each name the oldest version that
// verifies counts, and only the segments that a verified entry introduces are fetched, unless an entry may be lost.
package download
