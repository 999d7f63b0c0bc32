package straggler

import (
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
)

// several are the signs of several nodes.
type several map[ident.PublicKey]*signs

func (s several) Life(node ident.PublicKey) (heard, due time.Time) { return s[node].Life(node) }
func (s several) Lag(node ident.PublicKey) time.Duration           { return s[node].Lag(node) }
func (s several) Probe(node ident.PublicKey)                       { s[node].Probe(node) }

func TestWhenARequestIsHedged(t *testing.T) {
	const trip = 4*grace/looks - time.Millisecond
	other := ident.PublicKey{2}
	for name, c := range map[string]struct{ own, others, want time.Duration }{
		"it hangs":             {0, trip, grace + 8*grace/looks},
		"it is slow but alive": {trip + trip/2, trip, never},
		"all lines are long":   {time.Second, time.Second, never},
		"the line is cut":      {0, 0, never},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, begun, hangs := New(several{node: {trip: c.own}, other: {trip: c.others}}, grace), time.Now(), make(chan struct{})
			defer w.Hedge(node, []ident.PublicKey{other}, func() { close(hangs) })()
			select {
			case <-hangs:
			case <-time.After(never):
			}
			if got := time.Since(begun); got != c.want || w.PassedOver(node) != (c.want != never) {
				t.Errorf("%s: after %v, passed over: %v", name, got, w.PassedOver(node))
			}
		})
	}
}

func TestAHedgeKeepsOnlyReadsFromASlowNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		other, hangs := ident.PublicKey{2}, make(chan struct{})
		w := New(several{node: {lag: 8 * time.Second}, other: {trip: time.Millisecond}}, grace)
		defer w.Hedge(node, []ident.PublicKey{other}, func() { close(hangs) })()
		<-hangs
		if !w.Avoids(node) || w.PassedOver(node) {
			t.Errorf("avoided: %v, passed over: %v", w.Avoids(node), w.PassedOver(node))
		}
	})
}
