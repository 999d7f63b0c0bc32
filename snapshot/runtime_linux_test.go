package snapshot

import (
	"os"
	"slices"
	"testing"
)

// runningSystem returns a root whose /dev and /run are in memory, with files that hold a text.
func runningSystem(t *testing.T, text string) string {
	dir := t.TempDir()
	mountMemory(t, dir+"/dev")
	mountMemory(t, dir+"/run")
	for _, file := range []string{"/etc/motd", "/dev/kept/cache", "/run/job.lock", "/run/media/ann/photo"} {
		putFile(t, dir+file, text)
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
		m := newMemStore()
		a := Archiver{Sink: m, Options: ArchiveOptions{ReadFrom: map[string]string{"/": dir}}}
		root, _, _, err := a.Paths(t.Context(), []string{"/", given})
		if got := storedFiles(t, m, root)["data"]; err != nil || !slices.Equal(got, want) {
			t.Errorf("with %s: %q, %v", given, got, err)
		}
	}
}

// Earlier releases have stored them.
func TestARestoreOfTheRootSparesRuntimeFiles(t *testing.T) {
	m, source, target := newMemStore(), runningSystem(t, "old"), runningSystem(t, "current")
	putFile(t, target+"/run/new.sock", "current")
	root, _ := archive(t, m, ArchiveOptions{}, source)
	r := Restorer{Source: m.source(), Options: RestoreOptions{Target: target, Paths: []string{"/"}, Omitted: &Omitted{}, Delete: true, Overwrite: IfChanged}}
	sum, err := r.Restore(t.Context(), find(t, m, root, source).Tree, "/")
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
