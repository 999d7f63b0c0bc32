package jobs

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestStrandedSnapshotsAreDoubtedAfterAChangeOfRules(t *testing.T) {
	b, file, now := Book{dir: t.TempDir()}, filepath.Join(t.TempDir(), FileName), time.Now()
	if err := errors.Join(os.WriteFile(file, nil, 0o600), b.write("shop", setupFile, Setup{File: file}), b.SetStranded("shop", []string{"09b7"})); err != nil {
		t.Fatal(err)
	}
	for _, edited := range []time.Time{now.Add(-time.Hour), now.Add(time.Hour)} {
		if err := os.Chtimes(file, edited, edited); err != nil {
			t.Fatal(err)
		}
		if s, _ := b.State("shop", now); s.Reconfigured != edited.After(now) {
			t.Errorf("with a file of %v, the state is %+v", edited, s)
		}
	}
}
