package friendrpc

import (
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"holdfast/internal/ident"
)

// SpaceID names the room that a friend has offered to one owner. It is random. The zero value is invalid.
type SpaceID [6]byte

// NewSpaceID returns a fresh ID.
func NewSpaceID() (id SpaceID) {
	for id == (SpaceID{}) {
		rand.Read(id[:])
	}
	return id
}

// ParseSpaceID reads what String returns.
func ParseSpaceID(text string) (SpaceID, error) {
	p, err := hex.DecodeString(text)
	if err != nil || len(p) != len(SpaceID{}) || SpaceID(p) == (SpaceID{}) {
		return SpaceID{}, fmt.Errorf("%.40q is not the ID of a space", text)
	}
	return SpaceID(p), nil
}

// String returns 12 hexadecimal digits.
func (id SpaceID) String() string { return hex.EncodeToString(id[:]) }

// MarshalText returns String.
func (id SpaceID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText is ParseSpaceID.
func (id *SpaceID) UnmarshalText(p []byte) (err error) {
	*id, err = ParseSpaceID(string(p))
	return err
}

// Version is one upload under a name. It never changes.
type Version struct {
	Name, ID string
	Size     int64
	Arrived  time.Time      // by the friend's clock
	MD5      [md5.Size]byte // zero if it is not known
	Bad      bool           // the friend has read it, and found it damaged
}

// State is what a space says of itself.
type State struct {
	Offer, Used int64     // bytes
	Limit       int64     // what Used can grow to, by the offer and the disk; 0 if that is not known
	Ends        time.Time // when the friend takes the space back; zero without notice
	Found       int64     // changes when the friend finds a version damaged or missing
}

// Backend is the friend's storage. It and its spaces are safe for concurrent use. Their errors wrap the refusals of this
// package; any other is logged, and reaches the client as ErrFailed.
type Backend interface {
	// Space returns ErrGone for an unknown ID. The server asks it, and the Keys, again for every request.
	Space(id SpaceID) (Space, error)
}

// Space is what one owner may reach.
type Space interface {
	Keys
	Objects
}

// Keys is what the server needs to admit a key to a space.
type Keys interface {
	// Rights returns what was last stored, also by another process.
	Rights() (Rights, error)
	// ChangeRights stores a change atomically and durably, unless change fails.
	ChangeRights(change func(*Rights) error) error
	// IsOwner reports whether the space holds a valid first charter whose owner has the key.
	IsOwner(key ident.PublicKey) (bool, error)
	State() (State, error)
}

// Objects are the versions in a space. The server has checked the caller's right, and that names are clean relative paths.
type Objects interface {
	// Put stores a new version durably, locked unless lockUntil is zero. Content has size bytes, or fails: then nothing is stored.
	Put(ctx context.Context, name string, size int64, content io.Reader, lockUntil time.Time) (Version, error)
	// Get reads a version from an offset on, and returns its whole size. An empty id means the version that has the plain name.
	Get(ctx context.Context, name, id string, offset int64) (content io.ReadCloser, size int64, err error)
	// List returns at most limit versions below a folder, such as "ledger/", or below "". After is empty, or an earlier next
	// as a client has returned it. Next is empty at the end.
	List(ctx context.Context, folder, after string, limit int) (page []Version, next string, err error)
	// LockedUntil returns zero for a version that never had a lock.
	LockedUntil(ctx context.Context, name, id string) (time.Time, error)
	// Lock returns ErrLocked if the lock would end earlier than it does.
	Lock(ctx context.Context, name, id string, until time.Time) error
	// Delete returns nil for a version that is absent.
	Delete(ctx context.Context, name, id string) error
}
