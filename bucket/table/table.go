// Package table defines the storage that buckets stand on: sorted rows with content, changed in
// transactions. It has no implementation, and knows neither S3 nor ledgers.
package table

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"holdfast/seal"
)

// Limits of a table.
const (
	MaxKey         = 4 << 10 // bytes; a key is not empty, and does not begin with a zero byte
	MaxValue       = 1 << 20
	MaxChunk       = seal.MaxChunk // bytes of one chunk
	ChunkSize      = 1 << 20       // where a long stream is cut
	ShortRead      = 4 << 20       // bytes; longer reads are streams, which would only empty the caches
	MaxChunks      = 1 << 14       // of one row
	MaxTransaction = 3 << 20       // bytes of one transaction's rows, at 64 for each chunk
)

// Refusals of a Store.
var (
	// ErrUnavailable says that too few nodes answer. A transaction that ends so may still take effect.
	ErrUnavailable = errors.New("too few nodes answer")
	// ErrRewinding comes with ErrUnavailable while a rewind changes the rows. Nothing was changed.
	ErrRewinding = errors.New("a rewind is in progress here; try again shortly")
	// ErrLost says that the holders have answered, and too few of them still have the content. Waiting does not help.
	ErrLost = errors.New("the data is lost: too few nodes still have their part of it")
	// ErrReadOnly says that this store is not the vault's writer. Nothing was changed.
	ErrReadOnly = errors.New("this gateway only reads")
	// ErrFull says that the nodes have no space or quota left. The transaction may still take effect.
	ErrFull = errors.New("no space is left for this vault")
	// ErrTooLarge says that a row or transaction is above a limit. Nothing was changed.
	ErrTooLarge = errors.New("the change is too large")
)

// Chunk is a piece of content. Users of a table read ID and Size, and may copy a Chunk into another
// row within the transaction in which they have read it.
type Chunk struct {
	ID   seal.ChunkID
	Size uint32 // of the plaintext
	Place
}

// Place says where a chunk is stored. Only the Store reads it.
type Place struct {
	Log    uint64 // the log's number
	Record uint32 // offset of the record in each row of the log
	Sealed uint32 // length of the record's sealed section
	Offset uint32 // of the stored chunk in the section's plaintext
	Stored uint32
	Coding seal.Coding
}

// Row is a key with its value and its content. Content is kept for as long as a row names it.
type Row struct {
	Key    []byte
	Value  []byte
	Chunks []Chunk
}

// View is one state of a table. The rows that it returns must not be changed, and stay valid.
type View interface {
	Get(key []byte) (row Row, found bool, err error)
	// Scan yields the rows from a key on, in ascending order of their bytes. Nothing follows an error.
	Scan(from []byte) iter.Seq2[Row, error]
}

// Tx is a transaction. It sees all earlier transactions and its own changes, but a Scan that has
// begun does not see later ones. The Store owns the rows that are put.
type Tx interface {
	View
	Put(Row)
	Delete(key []byte)
	// Chunks returns the chunks of an upload in the order in which they were added.
	Chunks(Upload) []Chunk
	// Number is greater than that of every earlier transaction.
	Number() uint64
	Time() time.Time
}

// Upload gathers content for a transaction. It is for one goroutine at a time.
type Upload interface {
	// Add stores one chunk of 1 to MaxChunk bytes, and does not keep plain. It waits while the nodes are behind.
	Add(ctx context.Context, plain []byte) error
	// Close lets go of the content that no row names.
	Close()
}

// State says how far a Store can be relied on now.
type State struct {
	Writable bool
	Stale    bool   // a View may lack acknowledged transactions
	Why      string // for people; empty if it is writable and not stale

	// Unsure says that too few nodes answer to rule out newer writes. A row that a View lacks may then exist.
	Unsure bool
	// Needs is how many more bytes each node must offer so that compaction can free deleted data; mostly 0.
	Needs int64
	// OwnStore says that all members are seats of one store, whose owner knows of disks and not of nodes.
	OwnStore bool
}

const seatsOfAStore = 4

// Fullness says what is full, in the words of the vault's owner.
func (s State) Fullness() string {
	if s.OwnStore {
		return "the store is full"
	}
	return "the nodes are full"
}

// Shortage says in a sentence what Needs means; it is empty if nothing is needed.
func (s State) Shortage() string {
	if s.Needs == 0 {
		return ""
	}
	if s.OwnStore {
		return fmt.Sprintf("compaction needs %d MiB more in the store to free scattered deletions; "+
			"provide that space, unless as much deleted data is about to leave", (seatsOfAStore*s.Needs+1<<20-1)>>20)
	}
	return fmt.Sprintf("compaction needs %d MiB more at each node to free scattered deletions; "+
		"ask the operators for that, unless as much deleted data is about to leave", (s.Needs+1<<20-1)>>20)
}

// Reader reads a table. It is safe for concurrent use.
type Reader interface {
	// View calls read with a state that has only durable transactions. At the writer it has all that have returned.
	// Read does not wait for the network or for a client: it holds the state back from being replaced.
	View(ctx context.Context, read func(View) error) error
	// Read calls f with the verified plaintext of each chunk, in order. Plain is valid during f.
	// It fetches ahead, and fetches neighbours together. An error of f ends the call and is returned.
	Read(ctx context.Context, chunks []Chunk, f func(i int, plain []byte) error) error
}

// Caching says what a Read does with the Reader's caches.
type Caching int

// The ways of caching.
const (
	Cached    Caching = iota // a short read is kept
	Streaming                // the read is part of a stream, however short it is
	Uncached                 // the read is to show that the nodes have the content
)

type cachingKey struct{}

// WithCaching returns a context for calls of Read.
func WithCaching(ctx context.Context, c Caching) context.Context {
	return context.WithValue(ctx, cachingKey{}, c)
}

// CachingOf returns what WithCaching was given, or Cached.
func CachingOf(ctx context.Context) Caching {
	c, _ := ctx.Value(cachingKey{}).(Caching)
	return c
}

// Prefetcher is a Reader that can fetch a chunk before it is asked for.
type Prefetcher interface {
	// Prefetch begins to fetch next if before was read lately, which is the sign of a sequential reader. It does not wait.
	Prefetch(before, next Chunk)
}

// PartReader is a Reader that can serve a part of a chunk without fetching all of it.
type PartReader interface {
	// ReadPart returns the plaintext [from, to) of a chunk, which must not be changed. It is what the writer has sealed,
	// but may not have been checked against the chunk's ID.
	ReadPart(ctx context.Context, c Chunk, from, to uint32) ([]byte, error)
}

// Store is a table that can be changed. It is safe for concurrent use.
type Store interface {
	Reader
	NewUpload() Upload
	// Update runs change once, alone among all transactions, so change must be quick. If that returns
	// an error, nothing is changed. In either case Update returns only when everything that change could
	// see is durable, with its own changes.
	Update(ctx context.Context, change func(Tx) error) error
	State() State
}
