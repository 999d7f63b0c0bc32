package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/typed"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
)

func TestReportInMissingTarget(t *testing.T) {
	target := filepath.Join(t.TempDir(), "new")
	r := restoreReport{target: target, path: filepath.Join(target, "report")}
	if err := r.begin(); err == nil || explain(err).exit != exitUsage || !strings.Contains(err.Error(), "in an existing folder") {
		t.Errorf("got %v", err)
	}
	if _, err := os.Lstat(target); err == nil {
		t.Error("the target was made")
	}
}

func TestReportReplacesNoSecret(t *testing.T) {
	s := &shop{TB: t, dir: t.TempDir()}
	s.on("guardian")
	s.run(0, "guardian", "init", "--key", s.path("key"), "--name", "Anna")
	kit := local.Kit{}.Text()
	for text, secret := range map[string]bool{kit: true, typed.Embed(kit): true, s.read(s.path("key")): true, "an old log": false,
		`{"message_type":"share","share":"x"}`: true, `{"message_type":"file","path":"share"}`: false} {
		r := restoreReport{target: s.path("out"), path: s.path("file")}
		s.must(os.WriteFile(r.path, []byte(text), 0o600))
		err := errors.Join(r.begin(), r.start())
		r.file.Close()
		if kept := s.read(r.path) == text; kept != secret || (err != nil) != secret {
			t.Errorf("%.20q: kept: %v, %v", text, kept, err)
		}
	}
}

func TestRecoverRefusesEmptyTarget(t *testing.T) {
	s := &shop{TB: t}
	_, errs := s.run(exitUsage.code, "recover", "--target", "")
	s.has(errs, errEmptyValue.Error())
}

func TestReportStaysUntilSnapshotsAreChosen(t *testing.T) {
	s := &shop{TB: t, dir: t.TempDir()}
	s.on("first")
	const earlier = `{"message_type":"file","path":"yesterday"}`
	target := t.TempDir()
	for path, f := range map[string]restoreFlags{
		s.path("outside"):                  {report: s.path("outside")},
		filepath.Join(target, "inside"):    {report: filepath.Join(target, "inside")},
		filepath.Join(target, reportName):  {reportAll: true},
		filepath.Join(target, missingName): {},
	} {
		a, _, _ := testApp()
		f.options.Target = target
		s.must(os.WriteFile(path, []byte(earlier), 0o600))
		err := a.restoreFrom(restoreSource{}, f, func(*restoring) error { return catalog.ErrNoSnapshot })
		if p, _ := os.ReadFile(path); !errors.Is(err, catalog.ErrNoSnapshot) || string(p) != earlier {
			t.Errorf("%s without a snapshot: %q, %v", path, p, err)
		}
		err = a.restoreFrom(restoreSource{}, f, func(r *restoring) error { return r.hosts(t.Context(), catalog.AllHosts{}) })
		if p, _ := os.ReadFile(path); strings.Contains(string(p), "yesterday") {
			t.Errorf("%s after a restore: %q, %v", path, p, err)
		}
	}
}
