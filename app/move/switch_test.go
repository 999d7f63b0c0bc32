//go:build slow

package move

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/vault/local"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// copied returns a move whose copy is complete. Its profiles are not those of real vaults.
func copied(t *testing.T) *Move {
	t.Setenv("PATH", "") // no scheduler of this machine is asked
	h := local.Home{Dir: t.TempDir()}
	m := &Move{Config: Config{Home: h, Jobs: filepath.Join(h.Dir, "holdfast.toml")}}
	m.Note = Note{Stage: Copying, Name: "shop", NewName: "shop-new"}
	m.Old, m.New = ident.SumDagCBOR([]byte("old")), ident.SumDagCBOR([]byte("new"))
	for name, id := range map[string]ident.CID{"shop": m.Old, "shop-new": m.New} {
		device, index, err := local.NewDeviceKeys()
		check(t, err)
		signed := device.Sign("test", id, []byte{0xa0})
		check(t, h.Reserve(name))
		check(t, h.Save(local.Profile{Name: name, Vault: id, Charter: signed, Grant: signed, Device: device, Index: index}))
	}
	jobs := "# mine\n[jobs.a]\nvault = '" + m.Old.Hex()[:12] + "' # by ID\npaths = [\"/a\"]\n[jobs.b]\nvault = \"other\"\npaths = [\"/b\"]\n"
	check(t, errors.Join(h.SetAside("shop-new", true), m.save(),
		os.WriteFile(h.AccessKeyFile("shop"), []byte("keys"), 0o600), os.WriteFile(m.Jobs, []byte(jobs), 0o600)))
	return m
}

func TestSwitchIsFinishedAfterAnInterruptionAtAnyStep(t *testing.T) {
	for done := 2; done < 6; done++ {
		m := copied(t)
		h := m.Home
		before, err := h.Load("shop")
		check(t, err)
		if usual, err := h.Find(""); usual != "shop" {
			t.Fatalf("during the move, commands take %q: %v", usual, err)
		}
		m.Stage, m.OldName = Switching, "shop-old"
		check(t, m.save())
		for _, step := range []func() error{
			func() error { return errors.Join(m.copyAccessKeys(), h.SetAside("shop", true)) },
			func() error { return h.Rename("shop", "shop-old") }, func() error { return h.Rename("shop-new", "shop") },
			func() error { return h.SetAside("shop", false) }, func() error { return h.SetAside("shop-old", true) },
		}[:done] {
			check(t, step())
		}
		if usual, _ := h.Find(""); usual == "shop-old" {
			t.Errorf("after %d steps, jobs take the old vault", done)
		}

		next, err := Find(m.Config, "", false)
		check(t, err)
		undone, err := next.Finish(t.Context())
		usual, _ := h.Find("")
		keys, _ := os.ReadFile(h.AccessKeyFile("shop"))
		jobs, _ := os.ReadFile(m.Jobs)
		if err != nil || len(undone) > 0 || usual != "shop" || !has(h, "shop", m.New) || !has(h, "shop-old", m.Old) || string(keys) != "keys" {
			t.Fatalf("after %d steps: %v, %q; commands take %q, whose keys are %q", done, err, undone, usual, keys)
		}
		if text := string(jobs); !strings.HasPrefix(text, "# mine\n[jobs.a]\nvault = \"shop\" # by ID\n") || !strings.Contains(text, `"other"`) {
			t.Errorf("the jobs are now:\n%s", text)
		}
		if err := h.CheckCurrent(before); !errors.Is(err, local.ErrMoved) {
			t.Errorf("a command that still has the old profile gets %v", err)
		}
		same, err := Find(m.Config, "", false)
		check(t, err)
		another, err := Find(m.Config, "", true)
		if err != nil || same.Stage != Moved || another.Stage != Copying || another.Old != m.New {
			t.Errorf("later runs find %+v, and with again %+v: %v", same.Note, another.Note, err)
		}
	}
}

// The old vault may have taken writes since, so the last pass must run again.
func TestInterruptionBeforeTheFirstRenamingGoesBackToCopying(t *testing.T) {
	for name, interrupt := range map[string]func(*Move) error{
		"in the creation":  func(m *Move) error { return m.Home.SetAside("shop-new", false) },
		"after the note":   func(m *Move) error { m.Stage = Switching; return m.save() },
		"before the names": func(m *Move) error { m.Stage = Switching; return errors.Join(m.save(), m.Home.SetAside("shop", true)) },
	} {
		m := copied(t)
		check(t, interrupt(m))
		if next, err := Find(m.Config, "", false); err != nil || next.Stage != Copying || next.New != m.New {
			t.Errorf("%s: %+v, %v", name, next, err)
		}
	}
}

func TestOnlyAWorseResultIsAskedAboutAgain(t *testing.T) {
	asked := errors.New("asked")
	accepted := Result{Lost: 2, Doubts: []string{"silent members"}}
	for _, row := range []struct {
		before, now Result
		want        error
	}{
		{Result{}, Result{}, nil},
		{Result{}, Result{Lost: 1}, asked},
		{Result{}, Result{Doubts: accepted.Doubts}, asked},
		{accepted, accepted, nil},
		{accepted, Result{Lost: 3}, asked},
		{accepted, Result{Doubts: []string{"a gateway runs"}}, asked},
	} {
		m := Move{Config: Config{Accept: func(context.Context, Result) error { return asked }}, Note: Note{Result: row.now}}
		if err := m.accept(t.Context(), row.before); !errors.Is(err, row.want) {
			t.Errorf("%+v after %+v: %v", row.now, row.before, err)
		}
	}
}
