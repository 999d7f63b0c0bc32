package logs

import (
	"bytes"
	"crypto/rand"
)

// commitMark begins the nonce of a bucket commit, so that a seat on a full disk can tell its metadata from a backup.
//
// SPEC: The nonce of a bucket commit begins with the four bytes `hfbc`.
const commitMark = "hfbc"

// NewCommitNonce returns the nonce for a bucket commit.
func NewCommitNonce() (nonce [16]byte) {
	_, _ = rand.Read(nonce[copy(nonce[:], commitMark):]) // it never fails
	return nonce
}

// IsCommitNonce reports whether a writer says that a shard is for a bucket commit. A writer need not say so.
func IsCommitNonce(nonce [16]byte) bool { return bytes.HasPrefix(nonce[:], []byte(commitMark)) }

// IsCommitSource reports whether a snapshot's source says that it is a bucket commit.
//
// SPEC: A bucket commit is an entry of kind `snapshot` whose `source` is the ASCII text `holdfast bucket1`.
func IsCommitSource(source [16]byte) bool { return string(source[:]) == "holdfast bucket1" }
