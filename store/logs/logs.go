// Package logs names the append-only files that nodes keep for a gateway, and says what a node does with
// them. To a node they are opaque bytes. The gateway, the protocol and the node all use these types.
//
// MarkFreeing marks the writes that a device makes in order to free space: compaction, rewrites, and deletions in
// buckets.
package logs

import (
	"context"
	"errors"

	"holdfast/internal/ident"
)

// Limits of a holder.
const (
	MaxSize   = 64 << 20 // bytes of one file
	MaxAppend = 16 << 20 // bytes of one Append or Read
	MaxSuffix = 256
	MaxListed = 1024 // files in one answer
)

// Refusals of a holder, besides those of the shard protocol.
var (
	// ErrFenced says that the log's epoch has ended.
	ErrFenced = errors.New("another writer has taken over")
	// ErrDiverged says that the file is shorter than the offset, has other bytes there, or was closed.
	ErrDiverged = errors.New("the log here does not continue that way")
	// ErrLeaving says that the node drains, has announced an absence, is no longer admitted or has abandoned the
	// epoch, and takes no appends.
	ErrLeaving = errors.New("the node is leaving")
	// ErrNotFound says that the holder has no such file, or none so long.
	ErrNotFound = errors.New("no such log")
	// ErrFull says that the disk or a quota is used up.
	ErrFull = errors.New("no space left for the log")
	// ErrOldNode says that the node's program has no logs.
	ErrOldNode = errors.New("the node cannot keep buckets until its operator upgrades holdfast")
)

// Name names one row of one log within a vault.
type Name struct {
	Lane   ident.PublicKey
	Epoch  uint64 // from 1
	Number uint64 // from 1
	Row    int
	Copy   uint64 // 0, or the first 8 bytes of the BLAKE3 hash of a file that a leaving node has handed over
}

// File is what a holder says of a log. It is a claim.
type File struct {
	Name
	Size    int64
	Written int64 // when it last grew, in milliseconds since 1970
	Covered bool  // a certified shard here begins with all of its bytes
}

// Query asks for the files of a lane, in ascending order of epoch, number, row and copy.
type Query struct {
	From      Name // the first one that may be listed; its lane is the one that is asked about
	Uncovered bool // leave out the covered ones
	Writer    bool // the asker is the lane's writer, and is alive
}

// Listing answers a Query.
type Listing struct {
	Files  []File
	More   bool
	Fenced uint64 // the highest epoch of the lane that has ended here
	Silent int64  // milliseconds since the lane's writer last appended or asked; negative if it has not since the node started
	Room   int64  // how many more bytes the lane could append now; only for a Writer

	Abandoned uint64 // the highest epoch of the lane of which the node has, by its own choice, stopped taking appends

	ForFreeing int64 // how many bytes beyond Room it could append to free space
	Failing    bool  // a fault of the disk is why there is no Room; only for a Writer
}

// Closing makes a shard of a log. The shard's payload is the log's first Size bytes, then Suffix.
type Closing struct {
	Nonce      [16]byte // the commit
	Descriptor []byte
	Index      int
	Size       int64
	Suffix     []byte
}

// Holder is one node's logs of one vault, as one device sees them. It is safe for concurrent use.
type Holder interface {
	// Append writes p at an offset, and returns nil only when all bytes up to its end survive a crash.
	// Bytes that are there already must be equal, so repeating it is a success.
	Append(ctx context.Context, n Name, offset int64, p []byte) error
	// Fence ends all epochs of a lane up to this one, durably. No append of them succeeds after it has returned,
	// and a later List shows all that have succeeded. Another lane than the device's own needs the owner's order.
	Fence(ctx context.Context, lane ident.PublicKey, epoch uint64, order ident.Signed) error
	List(ctx context.Context, q Query) (Listing, error)
	// Read returns size bytes at an offset, also of a covered log. They are not verified.
	Read(ctx context.Context, n Name, offset, size int64) ([]byte, error)
	// Close stores the shard as a put does, unless it is there. If the shard begins with the whole log,
	// the log takes no more appends, and is covered once the segment is certified.
	Close(ctx context.Context, n Name, c Closing) error
	// Put stores a whole row as the shard protocol does.
	Put(ctx context.Context, nonce [16]byte, index int, descriptor, row []byte) error
}
