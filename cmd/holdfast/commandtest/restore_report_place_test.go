//go:build slow

package commandtest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/internal/typed"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/restore"
)

func TestReportReplacesNoSecret(t *testing.T) {
	s := &shoptest.Shop{TB: t, Dir: t.TempDir()}
	s.On("guardian")
	s.Run(0, "guardian", "init", "--key", s.Path("key"), "--name", "Anna")
	kit := local.Kit{}.Text()
	for text, secret := range map[string]bool{kit: true, typed.Embed(kit): true, s.Read(s.Path("key")): true, "an old log": false,
		`{"message_type":"share","share":"x"}`: true, `{"message_type":"file","path":"share"}`: false} {
		r := restore.ReportAt(s.Path("file"), s.Path("out"), backupflags.HoldsSecret)
		s.Must(os.WriteFile(r.Path, []byte(text), 0o600))
		err := errors.Join(r.Begin(), r.Start(), r.Close())
		if kept := s.Read(r.Path) == text; kept != secret || (err != nil) != secret {
			t.Errorf("%.20q: kept: %v, %v", text, kept, err)
		}
	}
}

func TestRecoverRefusesEmptyTarget(t *testing.T) {
	s := &shoptest.Shop{TB: t}
	_, errs := s.Run(exit.Usage.Code, "recover", "--target", "")
	s.Has(errs, cli.ErrEmptyValue.Error())
}

func TestReportStaysUntilSnapshotsAreChosen(t *testing.T) {
	s := &shoptest.Shop{TB: t, Dir: t.TempDir()}
	s.On("first")
	const earlier = `{"message_type":"file","path":"yesterday"}` + "\n"
	target := t.TempDir()
	for path, f := range map[string]restoring.Flags{
		s.Path("outside"):                          {Report: s.Path("outside")},
		filepath.Join(target, "inside"):            {Report: filepath.Join(target, "inside")},
		filepath.Join(target, restore.ReportName):  {ReportAll: true},
		filepath.Join(target, restore.MissingName): {},
	} {
		a, _, _ := clitest.New()
		f.Options.Target = target
		s.Must(os.WriteFile(path, []byte(earlier), 0o600))
		err := restoring.RestoreFrom(a, restoring.RestoreSource{}, f, func(*restoring.Restoring) error { return catalog.ErrNoSnapshot })
		if p, _ := os.ReadFile(path); !errors.Is(err, catalog.ErrNoSnapshot) || string(p) != earlier {
			t.Errorf("%s without a snapshot: %q, %v", path, p, err)
		}
		err = restoring.RestoreFrom(a, restoring.RestoreSource{}, f, func(r *restoring.Restoring) error { return r.Hosts(t.Context(), catalog.AllHosts{}) })
		if p, _ := os.ReadFile(path); strings.Contains(string(p), "yesterday") {
			t.Errorf("%s after a restore: %q, %v", path, p, err)
		}
	}
}
