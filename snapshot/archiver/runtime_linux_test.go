package archiver

import (
	"os"
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// runningSystem returns a root whose /dev and /run are in memory, with files that hold a text.
func runningSystem(t *testing.T, text string) string {
	dir := t.TempDir()
	mountMemory(t, dir+"/dev")
	mountMemory(t, dir+"/run")
	for _, file := range []string{"/etc/motd", "/dev/kept/cache", "/run/job.lock", "/run/media/ann/photo"} {
		snapshottest.PutFile(t, dir+file, text)
	}
	return dir
}

func TestABackupOfTheRootSkipsRuntimeFiles(t *testing.T) {
	dir := runningSystem(t, "data")
	for given, want := range map[string][]string{
		"/etc":      {"/etc/motd", "/run/media/ann/photo"},
		"/run":      {"/etc/motd", "/run/job.lock", "/run/media/ann/photo"},
		"/dev/kept": {"/dev/kept/cache", "/etc/motd", "/run/media/ann/photo"},
	} {
		m := snapshottest.NewMemStore()
		a := Archiver{Sink: m, Options: Options{ReadFrom: map[string]string{"/": dir}}}
		root, _, _, err := a.Paths(t.Context(), []string{"/", given})
		if got := storedFiles(t, m, root)["data"]; err != nil || !slices.Equal(got, want) {
			t.Errorf("with %s: %q, %v", given, got, err)
		}
	}
}

// Earlier releases have stored them.
func TestARestoreOfTheRootSparesRuntimeFiles(t *testing.T) {
	m, source, target := snapshottest.NewMemStore(), runningSystem(t, "old"), runningSystem(t, "current")
	snapshottest.PutFile(t, target+"/run/new.sock", "current")
	root, _ := archive(t, m, Options{}, source)
	r := restorer.Restorer{Source: m.Source(), Options: restorer.Options{Target: target, Paths: []string{"/"}, Omitted: &snapshot.Omitted{}, Delete: true, Overwrite: restorer.IfChanged}}
	sum, err := r.Restore(t.Context(), snapshottest.Find(t, m, root, source).Tree, "/")
	if err != nil || sum.Failed > 0 || !slices.Equal(sum.Runtime, []string{"/dev", "/run"}) {
		t.Fatalf("%+v, %v", sum, err)
	}
	for file, want := range map[string]string{
		"/etc/motd": "old", "/run/media/ann/photo": "old", "/dev/kept/cache": "current", "/run/job.lock": "current", "/run/new.sock": "current",
	} {
		if got, _ := os.ReadFile(target + file); string(got) != want {
			t.Errorf("%s has %q", file, got)
		}
	}
}
