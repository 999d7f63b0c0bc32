//go:build slow

package commandtest

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/deleting"
	"holdfast/health/newstext"
	"holdfast/internal/ident"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
)

func TestPartialUndoIsShown(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, _ := b.Snapshot("one", 1)
	b.Request(b.Vault.Owner, []ident.CID{entry})
	k := b.Only()
	for _, k.PartlyUndone = range []bool{false, true} {
		text := newstext.NewsText(news.News{Kind: news.NewsRelease, Case: &k})
		field := deleting.CaseMessageOf(k, b.Vault.Charter).PartlyUndone
		if strings.Contains(text, "stay deleted") != k.PartlyUndone || field != k.PartlyUndone {
			t.Errorf("partly undone %v: field %v, text %q", k.PartlyUndone, field, text)
		}
	}
}
