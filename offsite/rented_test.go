//go:build slow

package offsite_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"math"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// This file points the suite of behaviour at a bucket that has other uses, and whose locks cost money.

const (
	envBucket  = "HOLDFAST_TEST_BUCKET"
	envNoLocks = "HOLDFAST_TEST_NO_LOCKS"

	trialFolder = "holdfast-test-"
	trialTime   = 10 * time.Minute // no lock ends sooner after the trial's start
	longestLock = 13 * time.Minute // from that start
)

func TestRentedBucket(t *testing.T) {
	if os.Getenv(envBucket) == "" {
		t.Skip(envBucket + " names no bucket")
	}
	at, err := remote.ParseAddress(os.Getenv(envBucket))
	if must(t, err); !at.IsBucket() {
		t.Fatalf("%s must have the form s3:https://HOST/BUCKET", envBucket)
	}
	key, err := remote.FindCredentials(at, "", os.Getenv)
	must(t, err)
	key.Authority, err = remote.NamedAuthority(os.Getenv)
	must(t, err)
	tryRented(t, at, key, os.Getenv(envNoLocks) == "", remote.Open)
}

// tryRented works in a new folder with a random name, and then deletes from it whatever is not locked.
func tryRented(t *testing.T, at remote.Address, key remote.Credentials, locks bool, open opener) {
	c := newCustomer(t)
	c.copyToDisk(t)
	folder, short := withBucketInPath(t, at)+"/"+trialFolder+strings.ToLower(rand.Text()), &shortLocks{start: time.Now()}
	in := func(below string, open opener) *account {
		a := c.at(t, folder+below, open)
		a.key = key
		return a
	}
	whole := in("", open).open()
	if found := listAll(t, whole); len(found) > 0 {
		t.Fatalf("the provider lists %d objects in the new folder %s", len(found), folder)
	}
	t.Logf("The test writes only to %s.", folder)
	t.Cleanup(func() { t.Log(clean(t, whole, folder)) })
	probe, err := whole.Put(t.Context(), "probe", []byte("holdfast"), time.Time{})
	must(t, err)
	if err := whole.Delete(t.Context(), probe); err != nil {
		t.Fatalf("the key must be able to delete versions, and the bucket must have no default retention: %v", err)
	}
	remotetest.Suite(t, in("/suite", short.opener(open)).open(), locks)
	in("/copy", short.opener(open)).behaves(locks)
}

// withBucketInPath returns the form of an address to which a folder can be added.
func withBucketInPath(t *testing.T, at remote.Address) string {
	u, err := url.Parse(strings.TrimPrefix(at.String(), "s3:"))
	if must(t, err); u.Path == "" {
		u.Path, u.Host, _ = strings.Cut(u.Host, ".")
	}
	return "s3:" + u.Scheme + "://" + u.Host + "/" + strings.TrimPrefix(u.Path, "/")
}

// listAll also works in a cleanup, when the test's context has ended.
func listAll(t *testing.T, s remote.Store) (all []remote.Version) {
	for v, err := range s.List(context.Background(), "") {
		must(t, err)
		all = append(all, v)
	}
	return all
}

// clean empties the trial's folder as far as the provider allows. It returns what stays, by the provider's own account.
func clean(t *testing.T, s remote.Store, folder string) string {
	ctx := context.Background()
	for _, v := range listAll(t, s) {
		_ = s.Delete(ctx, v) // the next listing shows what was refused
	}
	left := listAll(t, s)
	if len(left) == 0 {
		return "Nothing is left in the bucket."
	}
	var size int64
	var last time.Time
	for _, v := range left {
		size += v.Size
		until, err := s.LockedUntil(ctx, v)
		if err != nil || until.IsZero() {
			t.Errorf("%s/%s could not be deleted, and shows no lock in compliance mode: %v", folder, v.Name, err)
		}
		if until.After(last) {
			last = until
		}
	}
	stays := fmt.Sprintf("%d versions with %d bytes are left in %s.", len(left), size, folder)
	if last.IsZero() {
		return stays
	}
	return fmt.Sprintf("%s\nThey are locked until %s. Then delete that folder with all its versions.", stays, last.UTC().Format(time.DateTime+" MST"))
}

// shortLocks replaces locks of hours or months by locks of minutes, in the same order.
type shortLocks struct {
	start time.Time
	asked sync.Map // the seconds of a shortened end, to the end that was last asked for
}

func (s *shortLocks) shorten(until time.Time) time.Time {
	if until.IsZero() {
		return until
	}
	extra := time.Duration(10*math.Log2(1+max(0, until.Sub(s.start).Hours()))) * time.Second // 110 seconds for 90 days
	short := s.start.Add(min(trialTime+extra, longestLock)).Truncate(time.Second)
	s.asked.Store(short.Unix(), until)
	return short
}

func (s *shortLocks) opener(open opener) opener {
	return func(at remote.Address, key remote.Credentials, o remote.Options) (remote.Conn, error) {
		conn, err := open(at, key, o)
		if err != nil {
			return nil, err
		}
		return shortLocked{conn, s}, nil
	}
}

// shortLocked shows the end that was asked for only if the provider reports the very end that it was sent.
type shortLocked struct {
	remote.Conn
	locks *shortLocks
}

func (c shortLocked) Put(ctx context.Context, name string, content []byte, until time.Time) (remote.Version, error) {
	return c.Conn.Put(ctx, name, content, c.locks.shorten(until))
}

func (c shortLocked) Lock(ctx context.Context, v remote.Version, until time.Time) error {
	return c.Conn.Lock(ctx, v, c.locks.shorten(until))
}

func (c shortLocked) LockedUntil(ctx context.Context, v remote.Version) (time.Time, error) {
	until, err := c.Conn.LockedUntil(ctx, v)
	if asked, isOurs := c.locks.asked.Load(until.Unix()); isOurs {
		return asked.(time.Time), err
	}
	return until, err
}

// staysInItsFolder runs the trial in a bucket with locks, beside objects that have the names which the trial uses.
func staysInItsFolder(t *testing.T, address string, open opener) {
	at, err := remote.ParseAddress(address)
	must(t, err)
	bucket, err := open(at, serverKey, remote.Options{})
	must(t, err)
	defer bucket.Close()
	for _, name := range []string{"probe", "suite/a/b/c.0", "copy/probe/mine", trialFolder + "earlier/probe"} {
		_, err := bucket.Put(t.Context(), name, []byte("the owner's"), time.Time{})
		must(t, err)
	}
	before := listAll(t, bucket)
	t.Run("rented", func(t *testing.T) { tryRented(t, at, serverKey, true, open) })
	after := listAll(t, bucket)
	left := slices.DeleteFunc(slices.Clone(after), func(v remote.Version) bool { return slices.Contains(before, v) })
	if len(left) == 0 || len(after)-len(left) != len(before) {
		t.Fatalf("%d of %d earlier versions are unchanged, beside %d new ones", len(after)-len(left), len(before), len(left))
	}
	for _, v := range left {
		until, err := bucket.LockedUntil(t.Context(), v)
		isShortlyLocked := !until.IsZero() && time.Until(until) <= longestLock
		if must(t, err); !strings.HasPrefix(v.Name, trialFolder) || !isShortlyLocked {
			t.Errorf("%s is left, and locked until %v", v.Name, until)
		}
	}
}

func TestRentedTrialStaysInItsFolder(t *testing.T) {
	t.Parallel()
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	s := remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewServer)
	staysInItsFolder(t, "http://"+remotetest.Bucket+"."+remotetest.Host, s.Open)
}
