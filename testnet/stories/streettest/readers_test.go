//go:build slow

package streettest

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/alone"
)

func TestEveryReaderOpensAVaultWhoseMembersHaveAllChanged(t *testing.T) {
	alone.Run(t, func() {
		reader := pythonReader(t)
		Play(t, 2, func(s *Street) { readAfterTheFounders(s, reader) })
	})
}

// pythonReader returns a function that runs docs/rescue, and returns what it prints. It is nil if that cannot run here.
func pythonReader(t *testing.T) func(args ...string) (out, said string, err error) {
	const python, needs = "/usr/bin/python3", "import cbor2, mnemonic, nacl, zstandard, shutil; assert shutil.which('b3sum')"
	if exec.CommandContext(t.Context(), python, "-c", needs).Run() != nil {
		t.Log("the Python reader is left out: it needs the packages that docs/rescue/README.md lists")
		return nil
	}
	age := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "run", "-exec", "cp", "filippo.io/age/cmd/age", age).CombinedOutput(); err != nil {
		t.Fatalf("build age: %v\n%s", err, out)
	}
	return func(args ...string) (string, string, error) {
		var out, said strings.Builder
		cmd := exec.CommandContext(t.Context(), python, append([]string{"-B", "../../../docs/rescue/rescue.py"}, args...)...)
		cmd.Env = append(os.Environ(), "PATH="+age+":"+os.Getenv("PATH"))
		cmd.Stdout, cmd.Stderr = &out, &said
		err := cmd.Run()
		return out.String(), said.String(), err
	}
}

// wantFiles checks that a folder has each file somewhere.
func wantFiles(s *Street, dir string, want map[string][]byte) {
	s.Helper()
	found := 0
	s.Must(filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || want[d.Name()] == nil {
			return err
		}
		got, err := os.ReadFile(path)
		if bytes.Equal(got, want[d.Name()]) {
			found++
		}
		return err
	}))
	if found != len(want) {
		s.Errorf("%s has %d of %d files", dir, found, len(want))
	}
}

// readAfterTheFounders burns all four founders while the owner's machine is off.
func readAfterTheFounders(s *Street, python func(args ...string) (out, said string, err error)) {
	founders := []*Shop{openShop(s, nil)}
	for range 3 {
		founders = append(founders, openShop(s, founders[0]))
	}
	owner := s.Add(founders[0].Line)
	owner.Run("network", "join", strings.TrimSpace(founders[0].Run("network", "invite", "owner", "--merchant", "--quota", "1GB").Out))
	kit, files, usb := owner.Path("kit.txt"), owner.Path("files"), owner.Path("usb")
	owner.Run("vault", "create", "shop", "--kit", kit, "--yes", "--absent-after", "5min")
	s.Must(os.Mkdir(files, 0o700))
	want := map[string][]byte{}
	backUp := func(name string, size int) Result {
		want[name] = clitest.Noise(size)
		s.Must(os.WriteFile(filepath.Join(files, name), want[name], 0o600))
		return owner.Run("backup", files)
	}
	backUp("before", 100<<10)
	owner.Run("offsite", "add", usb, "--no-locks", "--yes")

	var newcomers []*Shop
	for range 4 {
		newcomers = append(newcomers, openShop(s, founders[0]))
	}
	admitAll(s, slices.Concat(founders, newcomers), newcomers)
	pass(time.Minute)
	owner.Run("snapshots") // it meets the newcomers in the charter
	for _, founder := range founders {
		founder.PowerOff()
		pass(12 * time.Minute)
	}

	if r := backUp("after", 90<<10); !strings.Contains(r.Out+r.Err, "made by the vault's operators") {
		s.Errorf("the backup has no news: %s%s", r.Out, r.Err)
	}
	r := owner.Try(owner.Context(), "status", "--verbose")
	for _, step := range []string{"--follow-network", "--renew", "--replace", "--add-guardian"} {
		if strings.Contains(r.Out+r.Err, step) {
			s.Errorf("status names %s: %s%s", step, r.Out, r.Err)
		}
	}
	if !strings.Contains(r.Out, "holdfast vault paper --noted") {
		s.Errorf("status asks for no new addresses: %s", r.Out)
	}
	owner.Run("vault", "paper", "--noted")
	owner.Run("offsite", "run")
	owner.Run("offsite", "check", usb, "--no-locks")

	var disks []string
	for _, shop := range newcomers {
		shop.PowerOff()
		disks = append(disks, "--from", shop.NodeDir())
	}
	for name, from := range map[string][]string{
		"copy":       {"--offsite", usb},
		"copys-disk": {"--offline", "--from", usb},
		"disks":      append([]string{"--offline"}, disks...),
	} {
		empty := s.Add(owner.Line)
		empty.Run(append([]string{"recover", "--phrase-file", kit, "--target", empty.Path(name)}, from...)...)
		wantFiles(s, empty.Path(name), want)
	}
	if python == nil {
		return
	}
	for _, from := range [][]string{disks, {"--from", usb}} {
		args := append(slices.Clone(from), "--phrase-file", kit)
		out, said, err := python(append(args, "snapshots")...)
		lines := strings.Split(strings.TrimSpace(out), "\n")
		warns := strings.Count(said, "\n") > 1 // it always names the vault
		if err != nil || warns || len(lines) != 2 {
			s.Fatalf("the Python reader lists: %v\n%s%s", err, out, said)
		}
		target := filepath.Join(s.TempDir(), "extracted")
		if out, said, err := python(append(args, "extract", strings.Fields(lines[1])[0], target)...); err != nil {
			s.Fatalf("the Python reader extracts: %v\n%s%s", err, out, said)
		}
		wantFiles(s, target, want)
	}
}
