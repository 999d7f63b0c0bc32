//go:build slow

package nights

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/vault/backuprun"
)

func TestRescueReaderExtractsPieces(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	const python = "/usr/bin/python3"
	if exec.CommandContext(t.Context(), python, "-c", "import cbor2, mnemonic, nacl, zstandard, shutil; assert shutil.which('b3sum')").Run() != nil {
		t.Skip("needs the packages that docs/rescue/README.md lists")
	}
	age, err := exec.CommandContext(t.Context(), "go", "tool", "-n", "age").Output()
	check(t, err)
	s, id := newShop(t, 1<<20, seeded.Seed(t), backuprun.SmallChunksOn), ""
	for range 4 {
		id, _ = s.night()
	}
	kit, target := filepath.Join(t.TempDir(), "kit"), filepath.Join(t.TempDir(), "restored")
	check(t, os.WriteFile(kit, []byte(s.Kit.Entropy.Phrase()), 0o600))
	cmd := exec.CommandContext(t.Context(), python, "-B", "../../docs/rescue/rescue.py", "--phrase-file", kit,
		"--from", s.Net.NodeDir("node-1"), "--from", s.Net.NodeDir("node-4"), "extract", id[:12], target)
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(strings.TrimSpace(string(age)))+":"+os.Getenv("PATH"))
	run(t, cmd)
	for name, till := range s.tills {
		if got, err := os.ReadFile(filepath.Join(target, s.dir, name)); err != nil || !bytes.Equal(got, till.Bytes()) {
			t.Errorf("%s has other bytes: %v", name, err)
		}
	}
}
