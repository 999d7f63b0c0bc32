package tablestore_test

import (
	"testing"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
)

// The gateway saves each bucket's sample again and again, in one row.
func TestAHeavyRowThatIsSavedAgainWeighsOnce(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		const key = "sample"
		g := start(t, v, 1)
		before := g.Weight()
		for _, size := range []int{50 << 10, 50 << 10, 60 << 10, 60 << 10} {
			err := g.Update(t.Context(), func(tx table.Tx) error {
				tx.Put(table.Row{Key: []byte(key), Value: noise(size)})
				return nil
			})
			if got, want := g.Weight()-before, int64(len(key)+size); err != nil || got != want {
				t.Fatalf("the row adds %d to the weight, want %d: %v", got, want, err)
			}
		}
	})
}
