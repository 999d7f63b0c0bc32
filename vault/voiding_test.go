//go:build slow

package vault_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/requests"
)

// reviewer notes what it is shown, and gives one answer.
type reviewer struct {
	shown  []requests.Case
	answer error
}

func (r *reviewer) ReviewVoiding(_ context.Context, open []requests.Case) (bool, error) {
	r.shown = append(r.shown, open...)
	return true, r.answer
}

// An owner who refuses to void a request keeps it, under a charter that still takes backups.
func TestChangeAsksBeforeItVoids(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(c *vault.CreateOptions) { c.Cooling = time.Hour })
	s := m.Synced()
	long := charters.Change{RequestOnly: true, Alter: func(c *ledger.Charter) error { c.Retention = 400 * 24 * 3600; return nil }}
	waiting, err := s.Charters.Change(t.Context(), m.Kit.Entropy, long)
	if err != nil || waiting.Done {
		t.Fatalf("%+v, %v", waiting, err)
	}
	if o, err := s.Charters.Foresee(t.Context(), m.Kit.Entropy, long); err != nil || !o.Waiting.Waits() || len(o.Voids) != 0 {
		t.Errorf("the same change waits: %v, voids %d: %v", o.Waiting.Waits(), len(o.Voids), err)
	}
	renew := charters.Change{Renew: true}
	if o, err := s.Charters.Foresee(t.Context(), m.Kit.Entropy, renew); err != nil || o.Waiting.Waits() || !o.Same || len(o.Voids) != 1 {
		t.Errorf("a renewal waits: %v, voids %d: %v", o.Waiting.Waits(), len(o.Voids), err)
	}
	for _, answer := range []error{charters.ErrKeepsRequests, nil} {
		r := &reviewer{answer: answer}
		s.Charters.Reviewer = r
		out, err := s.Charters.Change(t.Context(), m.Kit.Entropy, renew)
		if !errors.Is(err, answer) || (out.Charter.Number == 2) != (answer == nil) {
			t.Fatalf("answer %v: charter %d, %v", answer, out.Charter.Number, err)
		}
		if len(r.shown) != 1 || r.shown[0].Request.CID() != waiting.Request {
			t.Errorf("answer %v: %d requests were shown", answer, len(r.shown))
		}
		s.Close()
		m.Backup(makeTree(t, 1))
		s = m.Synced()
	}
}
