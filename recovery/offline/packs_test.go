//go:build slow

package offline

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/recovery/disks"
	"holdfast/vault/vaulttest"
)

// packedWreck has its entries, requests and releases in packs, and nowhere else.
func packedWreck(t *testing.T) *wreck {
	w := newWreck(t)
	w.remove("ledger/*.db")
	for node := 1; node <= 4; node++ {
		vaulttest.PackLedgers(t, w.volume(node))
	}
	return w
}

func (w *wreck) wantWholeLedger(v *Vault) {
	w.Helper()
	w.wantNewest(v, Certified)
	if f := v.Findings; f.Damaged+f.Gaps+f.Unexplained > 0 || !w.named(v, released).Released {
		w.Errorf("findings: %+v, or the released snapshot is not marked", f)
	}
}

func TestPackedLedgers(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	w := packedWreck(t)
	// Every disk loses a head and a file.
	w.flip("ledger/*/pack/1", func(p []byte) int { return random.IntN(int(binary.LittleEndian.Uint32(p[8:]))) })
	w.flip("ledger/*/pack/1", func(p []byte) int {
		head := int(binary.LittleEndian.Uint32(p[len(p)-4:]))
		return head + random.IntN(len(p)-2*head)
	})
	w.wantWholeLedger(w.open(1, 2, 3, 4))

	w.flip("ledger/*/pack/1", func(p []byte) int { return len(p) - 5 })
	v := w.open(1, 2, 3, 4)
	if w.wantNewest(v, NoEntry); !w.cfg.Disks.Packs(w.cfg.Disks.Volumes[0], v.ID).Incomplete {
		t.Error("a pack without an intact head is not noted")
	}
}

func TestPacksAreCopied(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w, to := packedWreck(t), t.TempDir()
	w.wantWholeLedger(w.open(2, 4))
	_, err := w.cfg.Disks.CopyTo(t.Context(), to, []ident.CID{w.cfg.Vault})
	w.must(err)
	w.cfg.Disks, err = disks.Find(t.Context(), disks.Config{From: []string{to}, Warn: t.Logf})
	w.must(err)
	v, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer v.Close()
	w.wantWholeLedger(v)
}
