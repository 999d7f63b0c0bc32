package p2p

import (
	"testing"
	"time"
)

// A node that was copied notices the other one, and so does the copy; a node that was started
// again, or whose clock was ahead before, notices nobody.
func TestCopy(t *testing.T) {
	others := cluster(t, 3)
	key := newKey(t)
	same := withKey(key)
	cert := withCertificate(certify(t, key.Public(), nil))
	ahead := new(clock)
	ahead.advance(10 * time.Minute)
	earlier := start(t, same, cert, withBootstrap(others[0].Addrs()...), withClock(ahead.now))
	meshed(t, append(others, earlier)...)
	until(t, "a record", func() bool { // the host's own publishing may overtake this one
		d, err := earlier.company()
		return err == nil && earlier.putRecord(t.Context(), d) == nil
	})
	if err := earlier.Close(); err != nil {
		t.Fatal(err)
	}
	one := start(t, same, cert, withBootstrap(others[0].Addrs()...))
	until(t, "a table", func() bool { return tableSize(one) > 0 })
	if d, err := one.company(); err != nil {
		t.Fatal(err)
	} else {
		_ = one.putRecord(t.Context(), d) // others have one that seems newer
	}
	for range 4 {
		if addrs, _, err := one.Copy(t.Context()); addrs != nil || err != nil {
			t.Fatalf("alone: %v, %v", addrs, err)
		}
	}
	two := start(t, same, cert, withBootstrap(others[1].Addrs()...))
	until(t, "a table", func() bool { return tableSize(two) > 0 })
	found := func(h, other *Host) bool {
		addrs, _, err := h.Copy(t.Context())
		return err == nil && len(addrs) > 0 && addrs[0] == other.claims()[0]
	}
	var first, second bool
	until(t, "both notice", func() bool {
		first, second = found(one, two) || first, found(two, one) || second // as in a node, who has noticed goes on looking
		return first && second
	})
}

func TestCopiesDoNotCountInStep(t *testing.T) {
	now, next := time.Now(), map[int64]bool{}
	ahead := now.Add(time.Hour).UnixMilli()
	for range 20 {
		m := newMemory()
		m.nextSeq(now)
		m.foreign(ahead)
		next[m.nextSeq(now)] = true
	}
	if len(next) < 2 || next[ahead] {
		t.Errorf("after record %d all copies publish %v", ahead, next)
	}
}
