//go:build slow

package friendrpc_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	. "holdfast/p2p/friendrpc"
	"holdfast/p2p/friendrpc/keeptest"
)

func clientOf(t *testing.T, f *keeptest.Friend, space SpaceID, key ident.PrivateKey, secret Secret) *Client {
	t.Helper()
	c, err := NewClient(ClientConfig{Key: key, Friend: f.Key, Space: space, Secret: secret, Endpoints: f.Endpoints(), Dial: f.Dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// paired returns a new space, and its writer.
func paired(t *testing.T, f *keeptest.Friend) (*keeptest.Space, *Client) {
	space := f.Add(1 << 30)
	return space, clientOf(t, f, space.ID, keeptest.NewKey(), space.Invite())
}

func put(t *testing.T, c *Client, name, content string) (Version, error) {
	return c.Put(t.Context(), name, int64(len(content)), strings.NewReader(content), time.Time{})
}

func state(t *testing.T, c *Client) error {
	_, _, err := c.State(t.Context())
	return err
}

func want(t *testing.T, what string, got, wanted error) {
	t.Helper()
	if !errors.Is(got, wanted) {
		t.Fatalf("%s: %v, want %v", what, got, wanted)
	}
}

func TestLineIsRedeemedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, first := keeptest.Start(t), keeptest.NewKey()
		space := f.Add(100)
		redeem := func(key ident.PrivateKey, secret Secret) error {
			c := clientOf(t, f, space.ID, key, secret)
			defer c.Close()
			return state(t, c)
		}
		want(t, "a space without a line", redeem(first, Secret{1}), ErrDenied)
		secret := space.Invite()
		want(t, "a guess", redeem(first, Secret{1}), ErrDenied)
		want(t, "the line of another space", redeem(first, f.Add(1).Invite()), ErrDenied)
		want(t, "the line", redeem(first, secret), nil)
		want(t, "a second key", redeem(keeptest.NewKey(), secret), ErrUsed)
		time.Sleep(LineLife + time.Minute)
		want(t, "the same key after the expiry", redeem(first, secret), nil)
		late := space.Invite()
		want(t, "the old line", redeem(first, secret), ErrDenied)
		time.Sleep(LineLife + time.Minute)
		want(t, "an expired line", redeem(first, late), ErrExpired)
	})
}

// Clients stay connected while lines are made and redeemed. A model says what each may do after every step.
func TestOnlyKeysWithARightAreServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, random := keeptest.Start(t), rand.New(rand.NewPCG(83, 1))
		spaces, owner := []*keeptest.Space{f.Add(1 << 20), f.Add(1 << 20)}, keeptest.NewKey()
		spaces[0].Set(func(s *keeptest.Settings) { s.Owner = owner.Public() })
		keys := []ident.PrivateKey{owner, keeptest.NewKey()}
		var writers, readers [2]ident.PublicKey
		clients := map[[2]int]*Client{}
		for range 100 {
			at, which := random.IntN(2), max(0, len(keys)-1-random.IntN(5))*min(1, random.IntN(5))
			space, key := spaces[at], keys[which]
			switch random.IntN(16) {
			case 0:
				space.Invite()
				writers[at] = ident.PublicKey{}
			case 1, 2:
				fresh := keeptest.NewKey()
				c := clientOf(t, f, space.ID, fresh, space.Invite())
				want(t, "redeem", errors.Join(state(t, c), c.Close()), nil)
				keys, writers[at] = append(keys, fresh), fresh.Public()
			case 3:
				reader := space.InviteReader().ReadKey()
				keys, readers[at] = append(keys, reader), reader.Public()
			}
			if clients[[2]int{at, which}] == nil {
				clients[[2]int{at, which}] = clientOf(t, f, space.ID, key, Secret{})
			}
			reading, writing := ErrDenied, ErrDenied
			switch key.Public() {
			case writers[at]:
				reading, writing = nil, nil
			case readers[at], [2]ident.PublicKey{owner.Public()}[at]:
				reading, writing = nil, ErrReadOnly
			}
			synctest.Wait()
			tryAll(t, clients[[2]int{at, which}], space, reading, writing)
			time.Sleep(3 * time.Second) // the connections of ended keys make room
		}
	})
}

func tryAll(t *testing.T, c *Client, space *keeptest.Space, reading, writing error) {
	ctx, before := t.Context(), space.Len()
	v, err := put(t, c, "a", "content")
	want(t, "put", err, writing)
	if stored := space.Len() > before; stored != (writing == nil) {
		t.Fatalf("stored: %v, after %v", stored, err)
	}
	if err != nil {
		v, _ = space.Put(ctx, "a", 1, strings.NewReader("x"), time.Time{})
	}
	want(t, "state", state(t, c), reading)
	_, _, err = c.List(ctx, "", "")
	want(t, "list", err, reading)
	_, err = c.LockedUntil(ctx, v.Name, v.ID)
	want(t, "locked", err, reading)
	r, err := c.Get(ctx, v.Name, v.ID, 0, 1)
	want(t, "get", err, reading)
	if err == nil {
		r.Close()
	}
	want(t, "lock", c.Lock(ctx, v.Name, v.ID, time.Now()), writing)
	want(t, "delete", c.Delete(ctx, v.Name, v.ID), writing)
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestNewLineEndsWhatIsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := keeptest.Start(t)
		space, c := paired(t, f)
		v, err := put(t, c, "large", strings.Repeat("x", 4<<20))
		want(t, "put", err, nil)
		r, err := c.Get(t.Context(), v.Name, v.ID, 0, v.Size)
		want(t, "get", err, nil)
		defer r.Close()
		halfway := readerFunc(func([]byte) (int, error) {
			synctest.Wait()
			space.Invite()
			return 0, io.EOF
		})
		_, err = c.Put(t.Context(), "late", 2, io.MultiReader(strings.NewReader("a"), halfway, strings.NewReader("b")), time.Time{})
		want(t, "an upload across a new line", err, ErrDenied)
		time.Sleep(3 * time.Second)
		if n, err := io.Copy(io.Discard, r); err == nil || space.Len() != 1 {
			t.Errorf("%d bytes were read, and %d versions are stored", n, space.Len())
		}
	})
}

func TestRightsAreStoredWithoutSecrets(t *testing.T) {
	var r, again Rights
	secret, _ := r.Invite(time.Now())
	reading := r.InviteReader()
	r.Writer = Holder(keeptest.NewKey().Public())
	p, err := json.Marshal(r)
	if err := errors.Join(err, json.Unmarshal(p, &again)); err != nil || !reflect.DeepEqual(r, again) {
		t.Errorf("%s comes back as %+v: %v", p, again, err)
	}
	if bytes.Contains(r.Line, secret[:]) || fmt.Sprintf("%x", secret) != fmt.Sprintf("%x", reading) {
		t.Errorf("a secret shows: %x", secret)
	}
}
