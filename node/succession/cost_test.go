//go:build slow

package succession

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
)

var manyVaults = flag.Int("vaults", 24, "that TestOneChangeOfManyVaults compares with a quarter as many")

// timeForVault is the virtual time that each vault may add to a change. A node drives only a few vaults at once.
const timeForVault = 250 * time.Millisecond

// changeCost admits a newcomer to some vaults, and returns the traffic until it has a vote in all of them.
// The owner of another vault writes meanwhile.
func changeCost(t *testing.T, vaults int) (bytes int64) {
	began := time.Now()
	synctest.Test(t, func(t *testing.T) {
		s := newStreet(t, 5)
		defer s.close()
		s.vault = s.found("the other vault", 0)
		var all []ident.CID
		for i := range vaults {
			all = append(all, s.found(fmt.Sprint("vault ", i), 30*day))
		}
		s.pass(time.Minute)
		before := s.traffic.Load()
		s.welcome()
		hasVote := func(v ident.CID) bool { return len(s.chainOf(v).Current().Members) == 6 }
		welcomed := time.Now()
		for len(all) > 0 {
			if waited := time.Since(welcomed); waited > time.Minute+time.Duration(vaults)*timeForVault {
				t.Fatalf("after %v the newcomer lacks a vote in %d of %d vaults; -logs shows why", waited, len(all), vaults)
			}
			time.Sleep(time.Second) // it ends together with the drivers' wait
			s.write()
			synctest.Wait()
			all = slices.DeleteFunc(all, hasVote)
		}
		bytes = s.traffic.Load() - before
		t.Logf("%d vaults: %v of virtual time", vaults, time.Since(welcomed))
	})
	t.Logf("%d vaults: %d bytes for each, %v for each with the set-up", vaults, bytes/int64(vaults), time.Since(began)/time.Duration(vaults))
	return bytes
}

// TestOneChangeOfManyVaults is a benchmark too:
//
//	go test -tags slow ./node/succession -run TestOneChangeOfManyVaults -vaults 1000 -v
func TestOneChangeOfManyVaults(t *testing.T) {
	few, many := changeCost(t, *manyVaults/4), changeCost(t, *manyVaults)
	if many > 5*few {
		t.Errorf("four times as many vaults take %d bytes instead of %d", many, few)
	}
}

// idleTraffic returns that of a day, with five members and a newcomer whose admission lacks a quorum.
func idleTraffic(t *testing.T, absent time.Duration) (bytes int64) {
	synctest.Test(t, func(t *testing.T) {
		s := newStreet(t, 5)
		defer s.close()
		s.vault = s.found("vault", absent)
		s.write()
		s.admit(s.join(), s.shops[:1])
		s.pass(2 * time.Hour)
		before := s.traffic.Load()
		s.stays("the network is stable", day)
		bytes = s.traffic.Load() - before
	})
	return bytes
}

// The street has no audits, greetings or lists, so a real node's share is far smaller.
func TestFollowingAddsLittleIdleTraffic(t *testing.T) {
	plain, following := idleTraffic(t, 0), idleTraffic(t, 30*day)
	t.Logf("%d bytes a day, and %d without following", following, plain)
	if following > plain+plain/10 {
		t.Errorf("following raises the traffic from %d to %d bytes", plain, following)
	}
}
