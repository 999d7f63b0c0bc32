//go:build slow

package commandtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/snapshot"
	"holdfast/testnet/stories/shoptest"
)

func TestAFileAndAFolderOfOneNameBothComeBack(t *testing.T) {
	s := shoptest.New(t)
	s.Backup("till", "name", []byte("a file"))
	s.Must(os.Remove(s.Path("till", "name")))
	s.Must(os.Mkdir(s.Path("till", "name"), 0o700))
	s.Backup("till", "name/inner", []byte("in a folder"))
	s.Must(os.RemoveAll(s.Path("till", "name")))
	s.Run(exit.Unread.Code, "backup", "--host", "till", s.Path("till")) // the source is emptied
	out, errs := s.Run(0, "find", "--deleted", "--target", s.Path("back"))
	s.Has(out, "restored 2 of 2 deleted files")
	s.Has(errs, "if its disk is not mounted")
}

func TestDeletedFilesComeBackInTheirLastVersions(t *testing.T) {
	s := shoptest.New(t)
	write := func(name, text string) {
		s.Must(os.MkdirAll(filepath.Dir(s.Path("shop", name)), 0o700))
		s.Must(os.WriteFile(s.Path("shop", name), []byte(text), 0o600))
	}
	const odd = "old/[draft] !#1.txt"
	for _, name := range []string{"stays", "early", odd, "old/late", "cache/left-out"} {
		write(name, "first")
	}
	s.Run(0, "backup", s.Path("shop"))
	s.Must(os.Remove(s.Path("shop", "early")))
	write("old/late", "second")
	s.Run(0, "backup", s.Path("shop"))
	s.Must(os.RemoveAll(s.Path("shop", "old")))
	s.Run(0, "backup", s.Path("shop"), "--exclude", "cache")

	out, errs := s.Run(0, "find", "--deleted", s.Path("shop"))
	s.Has(out, "/shop/early\n", "/shop/old/late\n", "draft")
	s.Has(errs, "3 files gone since", "holdfast find --deleted ", " --target DIR")
	if strings.Count(out, "\n") != 3 {
		t.Errorf("what stays, or was left out, is listed:\n%s", out)
	}
	out, _ = s.Run(0, "find", "--deleted", "--target", s.Path("back"))
	s.Has(out, "restored 3 of 3 deleted files")
	back := s.Path("back", filepath.FromSlash(snapshot.PathIn(s.Path("shop"))))
	for name, want := range map[string]string{"early": "first", odd: "first", "old/late": "second"} {
		if got := s.Read(filepath.Join(back, name)); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
	if _, err := os.Stat(filepath.Join(back, "stays")); err == nil {
		t.Error("a file that was not deleted is written too")
	}
	s.Run(exit.Usage.Code, "find", "--deleted", "--target", s.Path("shop"))
	s.Run(exit.Usage.Code, "find", "--deleted", "--target", "")
	s.Run(exit.Usage.Code, "find", "--deleted", "--snapshot", "latest")
	s.Run(exit.Usage.Code, "find", "early", "--target", s.Path("other"))
	out, _ = s.Run(0, "find", "--deleted", "ear*", "--json")
	s.Has(out, `"message_type":"deleted_file"`, `"hits":1`)
	_, errs = s.Run(0, "find", "--deleted", "--until", "2020")
	s.Has(errs, "no backup since")
}

func TestAPathThatWasNeverBackedUpHasNoListOfDeletions(t *testing.T) {
	s := shoptest.New(t)
	s.Backup("till", "name", []byte("a file"))
	_, errs := s.Run(exit.Failed.Code, "find", "--deleted", s.Path("office"))
	s.Has(errs, "office was not found in 1 snapshot", "never have been backed up")
	for _, pattern := range []string{s.Path("till"), s.Path("till") + "/", s.Path("till", "name"), s.Path(), s.Path("off*"), "office"} {
		_, errs = s.Run(0, "find", "--deleted", pattern)
		s.Has(errs, "no backup since")
	}
}

func TestAnEmptyListOfDeletionsNamesALinkInThePath(t *testing.T) {
	s := shoptest.New(t)
	s.Must(os.MkdirAll(s.Path("shop", "real"), 0o700))
	for _, name := range []string{"stays", "goes"} {
		s.Must(os.WriteFile(s.Path("shop", "real", name), []byte(name), 0o600))
	}
	s.Must(os.Symlink("real", s.Path("shop", "current")))
	s.Run(0, "backup", s.Path("shop"))
	s.Must(os.Remove(s.Path("shop", "real", "goes")))
	s.Run(0, "backup", s.Path("shop"))
	for _, below := range []string{"", "goes"} {
		_, errs := s.Run(0, "find", "--deleted", s.Path("shop", "current", below))
		s.Has(errs, "follows no link", "holdfast find --deleted "+s.Path("shop", "real", below))
	}
	if _, errs := s.Run(0, "find", "--deleted", s.Path("shop", "real", "stays")); strings.Contains(errs, "link") {
		t.Errorf("a path without a link: %s", errs)
	}
}
