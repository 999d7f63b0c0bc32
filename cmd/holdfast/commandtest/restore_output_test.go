//go:build slow

package commandtest

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/snapshot/snapshottest"
)

type folderContent map[string]string

func contentOf(t *testing.T, dir string) folderContent {
	all := folderContent{}
	for _, name := range snapshottest.ListDir(t, dir) {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		all[name] = string(content)
	}
	return all
}

func writeOutput(file outfile.File, content string, failure error) error {
	return file.Write(int64(len(content)), func(w io.Writer) error {
		_, err := io.WriteString(w, content)
		return cmp.Or(err, failure)
	})
}

func TestNamedOutputLosesNothing(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	old, fresh, wal := snapshottest.DatabasePage("old"), snapshottest.DatabasePage("new"), snapshottest.WalStart+"sale"
	for name, c := range map[string]struct {
		own, written   string // by an earlier run, and by this one
		before, after  folderContent
		overwrite      bool
		breaks, refuse bool
	}{
		"free":            {written: "new", after: folderContent{"out": "new"}},
		"work":            {written: "new", before: folderContent{"out": "work"}, refuse: true},
		"one size":        {written: "new", before: folderContent{"out": "odd"}, refuse: true},
		"longer":          {written: "new", before: folderContent{"out": "new work"}, refuse: true},
		"empty":           {written: "new", before: folderContent{"out": ""}, after: folderContent{"out": "new"}},
		"the same":        {written: "new", before: folderContent{"out": "new"}, after: folderContent{"out": "new"}},
		"its own":         {own: "older", written: "new", after: folderContent{"out": "new"}},
		"its own, edited": {own: "old", written: "new", before: folderContent{"out": "odd"}, refuse: true},
		"another disk":    {own: "old", written: "new", before: folderContent{"out": "first"}, after: folderContent{"out": "new"}},
		"a failure":       {own: "old", written: "new", before: folderContent{"out": "old"}, breaks: true},
		"overwritten":     {written: fresh, before: folderContent{"out": old, "out-wal": wal}, overwrite: true, after: folderContent{"out": fresh}},
		"a crash":         {own: old, written: fresh, before: folderContent{"out": old, "out-wal": wal}, refuse: true},
		"only a journal":  {written: fresh, before: folderContent{"out-wal": wal}, refuse: true},
		"an idle journal": {own: old, written: fresh, before: folderContent{"out-wal": "", "out-shm": "index"}, after: folderContent{"out": fresh}},
		"a namesake":      {written: "new", before: folderContent{"out-journal": "diary"}, after: folderContent{"out": "new", "out-journal": "diary"}},
	} {
		a, _, _ := clitest.New()
		dir := t.TempDir()
		file := outfile.File{App: a, Path: filepath.Join(dir, "out"), Overwrite: c.overwrite}
		if c.own != "" {
			if err := cmp.Or(writeOutput(file, "first", nil), writeOutput(file, c.own, nil)); err != nil {
				t.Fatal(err)
			}
		}
		for name, content := range c.before {
			snapshottest.PutFile(t, filepath.Join(dir, name), content)
		}
		var failure error
		if c.breaks {
			failure = errors.New("the nodes are gone")
		}
		mustFail := c.breaks || c.refuse
		if mustFail {
			c.after = c.before
		}
		err := writeOutput(file, c.written, failure)
		if got := contentOf(t, dir); !maps.Equal(got, c.after) || mustFail != (err != nil) {
			t.Errorf("%s: the folder has %.30q; %v", name, got, err)
		}
	}
}

func TestReportOfAKilledRestoreIsItsOwn(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	const line = `{"message_type":"file","state":"restored"}` + "\n"
	for text, isOwn := range map[string]bool{
		line: true, line + line[:9]: true, line + line[:30]: true,
		line + "checked by Anna": false, line + "checked\n" + line: false, `{"message_type":"snapshot"}` + "\n": false,
	} {
		a, _, _ := clitest.New()
		f := restoring.Flags{Report: filepath.Join(t.TempDir(), "report")}
		snapshottest.PutFile(t, f.Report, text)
		if err := f.ReportFile(a).Vacate(); isOwn != (err == nil) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestOutputThatIsEditedMeanwhileStays(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	a, _, _ := clitest.New()
	file := outfile.File{App: a, Path: filepath.Join(t.TempDir(), "out")}
	err := file.Write(0, func(io.Writer) error { return os.WriteFile(file.Path, []byte("work"), 0o600) })
	if got := contentOf(t, filepath.Dir(file.Path)); err == nil || !maps.Equal(got, folderContent{"out": "work"}) {
		t.Errorf("the folder has %q; %v", got, err)
	}
}
