package restorer

import (
	"fmt"
	"os"

	"holdfast/internal/system/linkguard"
)

// CheckTarget returns an error if a restore could neither open nor create the folder. It does not
// create it: only a new target gets the metadata of the restored folder.
func CheckTarget(target string) error {
	if err := checkTarget(target); err != nil {
		return fmt.Errorf("restore: open target %q: %w", target, err)
	}
	return nil
}

func checkTarget(target string) error {
	if nearest := nearestExisting(target); nearest != target {
		return linkguard.PinFolder(nearest, func(dir string) error {
			probe, err := os.MkdirTemp(dir, ".holdfast-")
			if err != nil {
				return err
			}
			return os.Remove(probe)
		})
	}
	f, err := (&Restorer{Options: Options{Target: target}}).openTarget()
	if err == nil {
		f.Release()
	}
	return err
}
