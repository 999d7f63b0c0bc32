package audit

import (
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
)

// A node looks at each of its vaults every minute, so the work on one vault must not pass over the others.
func TestOneVaultCostsTheSameAmongMany(t *testing.T) {
	b := newBoard(nil, Rules{Every: DefaultEvery, RepairAfter: DefaultRepair, Vetting: RealVetting, Now: time.Now})
	vault := func(i int) ident.CID { return ident.SumRaw(fmt.Append(nil, i)) }
	add := func(i int) {
		for node := range byte(4) {
			b.contactIn(place{vault(i), ident.PublicKey{node + 1}}, Served)
		}
	}
	own := vault(0)
	works := map[string]func(){
		"Holders": func() { b.Holders(own) },
		"Holder":  func() { b.Holder(own, ident.PublicKey{1}) },
		"relieve": func() { b.relieve(own, nil) },
		"emptied": func() { b.emptied(own) },
	}
	add(0)
	alone := map[string]time.Duration{}
	for name, work := range works {
		alone[name] = leastTime(work)
	}
	for i := range 5000 {
		add(i + 1)
	}
	for name, work := range works {
		// A pass over all would take a thousand times as long.
		if among := leastTime(work); among > 30*alone[name]+20*time.Microsecond {
			t.Errorf("%s takes %v for a vault alone, and %v among 5,000 others", name, alone[name], among)
		}
	}
}

// leastTime returns the shortest of many runs, which a busy machine does not lengthen.
func leastTime(work func()) time.Duration {
	least := time.Hour
	for range 200 {
		began := time.Now()
		work()
		least = min(least, time.Since(began))
	}
	return least
}
