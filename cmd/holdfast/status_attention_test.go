package main

import (
	"context"
	"strings"
	"testing"

	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/poll"
)

type unreadSources struct{}

func (unreadSources) Sources(context.Context) ([]catalog.Source, error) { return nil, poll.ErrNetwork }

// What a status could not look at is no reason to end with 0.
func TestUnseenIsNotWell(t *testing.T) {
	a, _, errs := testApp()
	all, seen := a.sources(t.Context(), unreadSources{})
	if seen || len(all) > 0 || !strings.Contains(errs.String(), "warning: ") {
		t.Fatalf("sources that cannot be read are taken for seen, with\n%s", errs)
	}
	for _, c := range []struct{ requests, sources bool }{{true, false}, {false, true}, {true, true}} {
		err := attention(unseen(c.requests, c.sources), true, nil, ledger.Charter{}, "")
		if err == nil || explain(err).exit != exitAttention {
			t.Errorf("with unseen %+v it ends with %v", c, err)
		}
	}
	if err := attention(unseen(false, false), true, nil, ledger.Charter{}, ""); err != nil {
		t.Errorf("when all is well it ends with %v", err)
	}
}
