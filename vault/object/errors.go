package object

import (
	"errors"

	"holdfast/internal/errkind"
)

// What a writer may fail with.
var (
	// ErrTooFewHolders says that fewer than Enough shards of a segment could be
	// placed. The reasons of the holders are wrapped beside it.
	ErrTooFewHolders = errkind.New(errkind.Network, "the data could not be stored in enough places")
	// ErrFull is ErrTooFewHolders where room or quota was what was missing.
	ErrFull = errkind.New(errkind.Full, "there is no space for the data")
	// ErrTooLarge says that a commit's metadata does not fit into one segment.
	ErrTooLarge = errors.New("the metadata of the commit is too large")
	// ErrFlushed says that File or Tree came after Flush, or Finish before it.
	ErrFlushed = errors.New("wrong order of calls: files and trees, flush, finish")
	// ErrAborted says that Abort was called.
	ErrAborted = errors.New("the commit was aborted")
)

// What a reader may fail with.
var (
	// ErrOutOfReach says that fewer than k shards of a segment can be had now. The
	// reasons of the holders are wrapped beside it.
	ErrOutOfReach = errkind.New(errkind.OutOfReach, "too few pieces of the data are available now")
	// ErrLost says that so many holders have answered that they do not have their
	// shard, or sent another one, that fewer than k can be left.
	ErrLost = errkind.New(errkind.Lost, "too few pieces of the data are left")
	// ErrIllCoded says that rows which are all right by their CIDs do not belong
	// together: the segment's writer is to blame, and no holder.
	ErrIllCoded = errkind.New(errkind.Integrity, "the data was encoded incorrectly by its writer")
	// ErrUnknownChunk says that no place of a chunk is known.
	ErrUnknownChunk = errkind.New(errkind.OutOfReach, "the place of the data is not known")
	// ErrUnreadable says that every known place of a chunk has failed.
	ErrUnreadable = errkind.New(errkind.Integrity, "the data cannot be read from any place")
	// ErrRows says that bytes are not the rows of a file's content.
	ErrRows = errors.New("not the rows of a file's content")
	// ErrClosed says that the reader was closed.
	ErrClosed = errors.New("the reader is closed")
)
