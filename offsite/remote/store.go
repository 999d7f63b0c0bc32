package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"slices"
	"time"
)

// The refusals of a Store. Other errors are those of the storage itself, such as a full disk.
var (
	ErrAway     = errors.New("cannot be reached")                              // the folder is missing, or the server does not answer
	ErrRefused  = errors.New("the provider refuses the key")                   // it is wrong, revoked, or lacks a right
	ErrNoBucket = errors.New("the provider has no such bucket")                // it was never made, or it is gone
	ErrNotFound = errors.New("no such object")                                 // or no such version of it
	ErrLocked   = errors.New("the object is locked")                           // so it cannot be deleted
	ErrNoLocks  = errors.New("the storage has no object locks")                // a folder, or a bucket without them
	ErrClock    = errors.New("this machine's clock and the provider's differ") // by more than MaxSkew
	ErrTooLong  = errors.New("the object is longer than any of its kind")

	ErrUnreadable  = errors.New("the server cannot read the object") // or a part of it, while it serves others
	ErrCapped      = errors.New("the account has reached a spending cap or a quota")
	ErrArchived    = errors.New("the object is in an archive class") // so it must be restored before it is read
	ErrCertificate = errors.New("the provider's certificate is not trusted")
	ErrNoVersions  = errors.New("the provider does not list the versions of this locked bucket")
	ErrNoRanges    = errors.New("the server answers a range with the whole object") // see OnlyRanges
	ErrAnswer      = errors.New("the provider's answer is not understood")

	// ErrSession is not ErrRefused, which may be about one object or one right.
	ErrSession = errors.New("the session token has expired or is not valid")
	// ErrMasterKey is also ErrRefused.
	ErrMasterKey = errors.New("Backblaze's master key does not work with its S3 API")
)

// Moved says that the bucket is served at another address. No request is sent there.
type Moved struct{ To Address }

func (m Moved) Error() string { return "the bucket's address is " + m.To.String() }

// IsGeneral reports whether an error would also meet the requests for other objects.
func IsGeneral(err error) bool {
	return errors.As(err, new(Moved)) || isAny(err, ErrAway, ErrRefused, ErrNoBucket, ErrClock, ErrCapped, ErrCertificate, ErrNoVersions, ErrNotice,
		ErrSession, context.Canceled, context.DeadlineExceeded)
}

// SaysNothing reports whether a read has failed without a verdict on its object. Any other error is damage:
// the object is absent or too long, or its disk cannot read it.
func SaysNothing(err error) bool { return IsGeneral(err) || isAny(err, ErrArchived, ErrAnswer) }

// IsWithheld reports whether a provider that may still take uploads does not let an object be read.
func IsWithheld(err error) bool { return isAny(err, ErrCapped, ErrArchived) }

func isAny(err error, kinds ...error) bool {
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// MaxSkew is how far the provider's clock may be from ours. A lock with a wrong date cannot be undone.
const MaxSkew = time.Hour

// Version is one upload under a name. Locks protect versions, not names: anyone with the key can add more.
type Version struct {
	Name     string    // below the address, with slashes
	ID       string    // empty where the storage keeps no versions
	Size     int64     // bytes
	Uploaded time.Time // by the provider's clock; a file's time of modification. Put leaves it zero
	ETag     string    // often the content's MD5 in hexadecimal; empty for a file
	Marker   bool      // a delete marker, which has no content
	Bad      bool      // a friend says that it is damaged
}

// ToEnd is the length that makes Get read the rest of a version.
const ToEnd = -1

// Store is a folder, a bucket or a space at a friend's. It is safe for concurrent use. Locks are always in compliance mode.
type Store interface {
	// Put stores content durably, and locks it in the same request unless lockUntil is zero.
	Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (Version, error)
	// Get reads a range of a version, which is not empty. It needs only Name and ID. The caller closes the reader.
	Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error)
	// List yields all versions and delete markers below a folder, such as "ledger/", or all for "". The order
	// is not defined. Nothing follows an error.
	List(ctx context.Context, folder string) iter.Seq2[Version, error]
	// LockedUntil returns the end of a version's lock, which may be past. It is zero for none.
	LockedUntil(ctx context.Context, v Version) (time.Time, error)
	// Lock makes a version's lock end later.
	Lock(ctx context.Context, v Version, until time.Time) error
	// Delete removes a version or a delete marker for good. One that is absent is no error.
	Delete(ctx context.Context, v Version) error
}

// Conn is an open Store. The caller closes it, so that a disk can be unmounted.
type Conn interface {
	Store
	io.Closer
}

// Options are the settings of a connection. The zero value will do.
type Options struct {
	Upload int64            // limit in bytes per second; 0 for none
	Now    func() time.Time // if not nil, Put and Lock compare it with the provider's clock

	// Locked says that the bucket is known to have locks, so only a listing with versions will do.
	Locked bool
	// Untried says that the address may be wrong, so a failure before the provider's first answer is final.
	Untried bool
	// Say is told, at most once a minute, that requests wait for the provider. It may be nil.
	Say func(text string)

	// Trusts is told the authority that vouches for the provider, for each connection. It may be nil.
	Trusts func(root Authority)

	// CallWait is how long a friend's call is awaited; 0 for 15 seconds.
	CallWait time.Duration
	// Home is holdfast's, if the addresses that a friend has announced are to be tried too.
	Home string

	Clock Clock // of the waits; nil for the system's
	// Dial connects to a provider; nil for the system's network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Open opens the storage at an address. It sends no request, and creates no folder. A folder needs no credentials.
// A bucket and a friend are Patient.
func Open(a Address, c Credentials, o Options) (Conn, error) {
	if a.IsFriend() {
		return openFriend(a, c, o)
	}
	if !a.IsBucket() {
		return openFolder(a.Folder(), o)
	}
	b, err := openBucket(a, c, o)
	if err != nil {
		return nil, err
	}
	return Patient(b, o), nil
}

// Read returns a whole version of at most limit bytes.
func Read(ctx context.Context, s Store, v Version, limit int64) ([]byte, error) {
	if v.Size > limit {
		return nil, fmt.Errorf("read %s: %w", v.Name, ErrTooLong)
	}
	r, err := s.Get(ctx, v, 0, ToEnd)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	p, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(p)) > limit {
		err = ErrTooLong
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", v.Name, err)
	}
	return p, nil
}
