package remote

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/prose"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

// friend is the Provider of a space at a friend's.
type friend struct {
	client         *friendrpc.Client
	throttle       throttle
	comparesClocks bool
}

// friendConn is what Open returns for a friend.
type friendConn struct {
	*patient
	client *friendrpc.Client
}

func openFriend(a Address, c Credentials, o Options) (Conn, error) {
	conn, err := openSpace(a, c, friendrpc.Secret{}, o)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// openSpace redeems the secret unless that is zero.
func openSpace(a Address, c Credentials, secret friendrpc.Secret, o Options) (*friendConn, error) {
	key, err := c.friendKey()
	if err != nil {
		return nil, err
	}
	calls, _ := a.Calls()
	client, err := friendrpc.NewClient(friendrpc.ClientConfig{
		Key: key, Friend: a.friend.key, Space: a.friend.space, Secret: secret,
		Endpoints: a.friend.dialled(), Calls: calls, CallWait: o.CallWait, Now: o.Now, Dial: o.Dial,
		Announced: announced(o.Home, a.friend.dialled(), a.friend.key),
	})
	if err != nil {
		return nil, err
	}
	o.Untried = true // a friend's machine is often off, so it is waited for only once it has answered
	waiting := newPatience(o)
	waiting.whom = "the friend"
	return &friendConn{newPatient(friend{client, newThrottle(o.Upload), o.Now != nil}, waiting), client}, nil
}

// SpaceState is what a friend says of a space.
type SpaceState struct {
	Offer, Used int64     // bytes
	Ends        time.Time // when the friend takes the space back; zero without notice
	Found       int64     // changes when the friend finds a file damaged or missing
	MayWrite    bool
	Skew        time.Duration // how far the friend's clock is ahead of this machine's

	Limit     int64          // see friendrpc.State
	Announced reach.Endpoint // at which he has answered; zero if the address itself has led to him
}

// StateOf asks a friend for the state of the space. It returns the zero value for any other storage.
func StateOf(ctx context.Context, s Store) (SpaceState, error) {
	if f, isFriend := s.(interface {
		State(context.Context) (SpaceState, error)
	}); isFriend {
		return f.State(ctx)
	}
	return SpaceState{}, nil
}

// State is what StateOf returns.
func (f *friendConn) State(ctx context.Context) (SpaceState, error) {
	return insist(ctx, f.patience, func() (SpaceState, error) {
		state, right, err := f.client.State(ctx)
		if err != nil {
			return SpaceState{}, fromFriend(err)
		}
		skew, err := f.client.Skew(ctx)
		return SpaceState{
			Offer: state.Offer, Used: state.Used, Ends: state.Ends, MayWrite: right == friendrpc.MayWrite, Skew: skew,
			Limit: state.Limit, Found: state.Found, Announced: f.client.Announced(),
		}, fromFriend(err)
	})
}

func (f friend) Close() error { return f.client.Close() }

// checkClock compares the clocks before a date is fixed for good.
//
// SPEC: The client sets no lock while the two clocks differ by more than an hour.
func (f friend) checkClock(ctx context.Context, until time.Time) error {
	if !f.comparesClocks || until.IsZero() {
		return nil
	}
	skew, err := f.client.Skew(ctx)
	if err != nil || skew.Abs() <= MaxSkew {
		return fromFriend(err)
	}
	side := "ahead of"
	if skew < 0 {
		side = "behind"
	}
	return reworded(fmt.Sprintf("the friend's clock is %s %s this machine's", prose.FormatSpan(skew.Abs().Round(time.Minute)), side), ErrClock)
}

func (f friend) Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (Version, error) {
	if err := f.checkClock(ctx, lockUntil); err != nil {
		return Version{}, err
	}
	v, err := f.client.Put(ctx, name, int64(len(content)), f.throttle.reader(ctx, content), lockUntil)
	v.Arrived = time.Time{}
	return versionOfFriend(v), fromFriend(err)
}

func versionOfFriend(v friendrpc.Version) Version {
	out := Version{Name: v.Name, ID: v.ID, Size: v.Size, Uploaded: v.Arrived, Bad: v.Bad}
	if v.MD5 != [len(v.MD5)]byte{} {
		out.ETag = hex.EncodeToString(v.MD5[:])
	}
	return out
}

func (f friend) Get(ctx context.Context, v Version, offset, length int64) (io.ReadCloser, error) {
	if length == ToEnd || length > friendrpc.MaxObject {
		length = max(friendrpc.MaxObject-offset, 0)
	}
	r, err := f.client.Get(ctx, v.Name, v.ID, offset, length)
	if err != nil {
		return nil, fromFriend(err)
	}
	return friendReader{r}, nil
}

type friendReader struct{ io.ReadCloser }

func (r friendReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	return n, fromFriend(err)
}

// Page puts the number of the page before the friend's cursor, so that a listing cannot go on for ever.
func (f friend) Page(ctx context.Context, folder, next string) (page Page, _ error) {
	digits, after, _ := strings.Cut(next, " ")
	before, _ := strconv.Atoi(digits) // none before the first
	if before > friendrpc.MaxVersions/friendrpc.PageSize {
		return page, fromFriend(fmt.Errorf("%w: its listing does not end", friendrpc.ErrAnswer))
	}
	versions, after, err := f.client.List(ctx, folder, after)
	for _, v := range versions {
		page.Versions = append(page.Versions, versionOfFriend(v))
	}
	if after != "" {
		page.Next = strconv.Itoa(before+1) + " " + after
	}
	return page, fromFriend(err)
}

func (f friend) LockedUntil(ctx context.Context, v Version) (time.Time, error) {
	until, err := f.client.LockedUntil(ctx, v.Name, v.ID)
	return until, fromFriend(err)
}

func (f friend) Lock(ctx context.Context, v Version, until time.Time) error {
	if err := f.checkClock(ctx, until); err != nil {
		return err
	}
	return fromFriend(f.client.Lock(ctx, v.Name, v.ID, until))
}

func (f friend) Delete(ctx context.Context, v Version) error {
	return fromFriend(f.client.Delete(ctx, v.Name, v.ID))
}
