//go:build slow

package carry_test

import (
	"errors"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

func TestTimeChoosesBetweenNoMachinesAmongCopies(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, dir, ctx := clienttest.NewNetwork(t, 4, 4), t.TempDir(), t.Context()
	m := clienttest.CreateVault(t, n)
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first := m.Joined("till", devices.NewDevice{Rights: ledger.Append}).Backup(dir)
	m.Backup(dir)
	from, to := m.ReadyToCarry(), clienttest.CreateVault(t, n).ReadyToCarry()
	defer from.Close()
	defer to.Close()
	runCopy(t, from, to, carry.Selection{})
	tills, err := from.Catalog.Resolve(ctx, first.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := to.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{At: tills.When()}); !errors.Is(err, catalog.ErrManyCarriedMatch) {
		t.Errorf("as of the till's backup: %v", err)
	}
}
