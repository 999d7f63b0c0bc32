//go:build slow

package commandtest

import (
	"os"
	"testing"

	"holdfast/testnet/stories/shoptest"
)

// A dry run warns as the backup does, and does not use the warning up.
func TestDryRunWarnsAsTheBackupDoes(t *testing.T) {
	s := shoptest.New(t)
	disk, file := s.Path("disk"), s.Path("disk", "prices")
	s.Must(os.Mkdir(disk, 0o755))
	_, errs := s.Run(0, "backup", "--dry-run", disk)
	s.Has(errs, "there was no file to back up")
	s.Must(os.WriteFile(file, []byte("1"), 0o644))
	s.Run(0, "backup", disk)
	_, errs = s.Run(0, "backup", "--dry-run", disk, "--vault", "absent")
	s.Has(errs, "would fail")
	s.Must(os.Chmod(file, 0))
	if _, err := os.ReadFile(file); err != nil { // root reads every file
		_, errs = s.Run(3, "backup", "--dry-run", disk)
		s.Has(errs, "prices")
	}
	s.Must(os.Remove(file))
	s.Run(0, "backup", "--dry-run", "--allow-empty", disk)
	out, errs := s.Run(3, "backup", "--dry-run", "--json", disk)
	s.Has(out, `"emptied":["`)
	s.Has(errs, "holds none now", "would be incomplete")
	_, errs = s.Run(3, "backup", disk)
	s.Has(errs, "holds none now")
}
