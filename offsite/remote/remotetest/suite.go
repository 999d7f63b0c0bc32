package remotetest

import (
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"holdfast/offsite/remote"
)

// Suite tests an empty store. Locks says whether it has versions and locks.
func Suite(t *testing.T, s remote.Store, locks bool) {
	c := suite{t, s, locks}
	c.plainObjects()
	c.oddNames()
	if locks {
		c.lockedObjects(1)
	}
}

// SuiteWithoutMarkers tests an empty store that has versions and locks, and deletes only by a version's ID.
func SuiteWithoutMarkers(t *testing.T, s remote.Store) {
	c := suite{t, s, true}
	c.plainObjects()
	c.oddNames()
	c.lockedObjects(0)
}

type suite struct {
	t     *testing.T
	s     remote.Store
	locks bool
}

// mayDecline reports whether an error is that of a provider without locks, which was asked about one.
func (c suite) mayDecline(err error) bool { return !c.locks && errors.Is(err, remote.ErrAnswer) }

func (c suite) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c suite) put(name, content string, until time.Time) remote.Version {
	c.t.Helper()
	v, err := c.s.Put(c.t.Context(), name, []byte(content), until)
	c.must(err)
	return v
}

func (c suite) reads(v remote.Version, offset, length int64, want string) {
	c.t.Helper()
	r, err := c.s.Get(c.t.Context(), v, offset, length)
	c.must(err)
	defer r.Close()
	if got, err := io.ReadAll(r); err != nil || string(got) != want {
		c.t.Errorf("%d bytes at %d of %s: %q, %v", length, offset, v.Name, got, err)
	}
}

func (c suite) list(folder string) (all []remote.Version) {
	c.t.Helper()
	for v, err := range c.s.List(c.t.Context(), folder) {
		c.must(err)
		all = append(all, v)
	}
	return all
}

func (c suite) plainObjects() {
	ctx := c.t.Context()
	if all := c.list("a/"); len(all) > 0 {
		c.t.Fatalf("an empty store lists %v", all)
	}
	v := c.put("a/b/c.0", "0123456789", time.Time{})
	c.put("ab/other", "x", time.Time{})
	c.reads(v, 0, remote.ToEnd, "0123456789")
	c.reads(v, 0, 1, "0")
	c.reads(v, 2, 3, "234")
	c.reads(v, 8, remote.ToEnd, "89")
	all := c.list("a/")
	if len(all) != 1 || all[0].Name != v.Name || all[0].ID != v.ID || all[0].Size != 10 || all[0].Uploaded.IsZero() || len(c.list("")) != 2 {
		c.t.Errorf("stored %+v, listed %+v", v, all)
	}
	if until, err := c.s.LockedUntil(ctx, v); err != nil && !c.mayDecline(err) || !until.IsZero() {
		c.t.Errorf("an object without a lock: %v, %v", until, err)
	}
	c.must(c.s.Delete(ctx, v))
	c.must(c.s.Delete(ctx, v))
	if _, err := c.s.Get(ctx, v, 0, 1); !errors.Is(err, remote.ErrNotFound) || len(c.list("a/")) > 0 {
		c.t.Errorf("after the deletion: %v, %v", err, c.list("a/"))
	}
}

// oddNames are those that an intruder, or the owner's choice of a folder, may bring.
func (c suite) oddNames() {
	want := []string{"odd/a b", "odd/a%2F", "odd/a&b", "odd/a+b", "odd/ä"}
	for _, name := range want {
		c.put(name, name, time.Time{})
	}
	var got []string
	for _, v := range c.list("odd/") {
		got = append(got, v.Name)
		c.reads(v, 0, remote.ToEnd, v.Name)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		c.t.Errorf("listed %q", got)
	}
}

func (c suite) lockedObjects(wantedMarkers int) {
	ctx, until := c.t.Context(), time.Now().Add(time.Hour).Truncate(time.Second)
	v := c.put("locked/a", "honest", until)
	c.put(v.Name, "junk", time.Time{})
	if err := c.s.Delete(ctx, remote.Version{Name: v.Name}); (err == nil) != (wantedMarkers > 0) {
		c.t.Errorf("a deletion without an ID: %v", err)
	}
	c.must(c.s.Lock(ctx, v, until.Add(time.Hour)))
	if c.s.Lock(ctx, v, until) == nil || c.s.Delete(ctx, v) == nil {
		c.t.Error("a lock does not hold")
	}
	if got, err := c.s.LockedUntil(ctx, v); err != nil || !got.Equal(until.Add(time.Hour)) {
		c.t.Errorf("the renewed lock: %v, %v", got, err)
	}
	c.reads(v, 0, remote.ToEnd, "honest")
	markers, all := 0, c.list("locked/")
	for _, other := range all {
		if other.Marker {
			markers++
		}
		if other.ID != v.ID {
			c.must(c.s.Delete(ctx, other))
		}
	}
	if len(all) != 2+wantedMarkers || markers != wantedMarkers || len(c.list("locked/")) != 1 {
		c.t.Errorf("listed %+v, and then %+v", all, c.list("locked/"))
	}
}
