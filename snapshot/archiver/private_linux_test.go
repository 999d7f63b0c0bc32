package archiver

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

func TestLinkIntoAPrivateFolderIsRecorded(t *testing.T) {
	t.Chdir(t.TempDir())
	for dir, mode := range map[string]os.FileMode{"open": 0o755, "closed": 0o710} {
		if err := errors.Join(
			os.MkdirAll(dir+"/data", 0o755), os.WriteFile(dir+"/data/f", []byte("x"), 0o644),
			os.Chmod(".", 0o700), os.Chmod(dir, mode), os.Chmod(dir+"/data", 0o755),
			os.Symlink(dir+"/data", "to-"+dir), os.Symlink(dir+"/data/f", "file-"+dir), os.Symlink("data", dir+"/near"),
		); err != nil {
			t.Fatal(err)
		}
	}
	for given, want := range map[string]bool{
		"to-closed": true, "to-closed/f": true, "file-closed": true,
		"to-open": false, "to-open/f": false, "file-open": false, "closed/data": false, "closed/near": false, ".": false,
	} {
		var a Archiver
		if _, _, _, err := a.Paths(t.Context(), []string{given}); err != nil || a.Private() != want {
			t.Errorf("%s: private is %v, %v", given, a.Private(), err)
		}
	}
}

func TestAUsersLinkDoesNotOpenAPrivateFolderToHim(t *testing.T) {
	snapshottest.NeedRoot(t)
	dir := t.TempDir()
	for _, folder := range []string{"closed/roots", "closed/roots/deep/er", "closed/his", "open/roots"} {
		snapshottest.PutFile(t, filepath.Join(dir, folder, "f"), "x")
		must(t, errors.Join(os.Chmod(filepath.Join(dir, folder), 0o755), os.Chmod(filepath.Join(dir, folder, "f"), 0o644)))
	}
	must(t, errors.Join(os.Chmod(dir+"/closed", 0o700), os.Chmod(dir+"/open", 0o755), os.Chown(dir+"/closed/his", snapshottest.DeployUser, snapshottest.DeployUser)))
	for name, to := range map[string]string{"planted": "closed/roots", "planted-file": "closed/roots/f", "own": "closed/his", "public": "open/roots"} {
		snapshottest.PlantLink(t, to, filepath.Join(dir, name))
	}
	must(t, errors.Join(os.Symlink("closed/roots", dir+"/by-root"), os.Symlink("planted", dir+"/chained")))
	for given, want := range map[string]os.FileMode{
		"planted": 0o700, "planted/f": 0o600, "planted-file": 0o600, "planted/deep/er": 0o700, "chained": 0o700,
		"own": 0o755, "public": 0o755, "by-root": 0o755,
	} {
		m, path, target := snapshottest.NewMemStore(), filepath.Join(dir, given), t.TempDir()
		a := Archiver{Sink: m}
		root, _, _, err := a.Paths(t.Context(), []string{path})
		must(t, err)
		if isTold := len(a.Notes().Narrowed) > 0; isTold != (want != 0o755) {
			t.Errorf("the notes of %s call %q narrowed", given, a.Notes().Narrowed)
		}
		restore(t, m, root, "/", restorer.Options{Target: target})
		info, err := os.Stat(filepath.Join(target, path))
		must(t, err)
		if info.Mode().Perm() != want {
			t.Errorf("%s comes back with the mode %o, want %o", given, info.Mode().Perm(), want)
		}
	}
}

func TestAUsersLinkInASnapshotOfTheFileSystemOpensNoPrivateFolder(t *testing.T) {
	dir := liveAndSnapshots(t, "srv/closed/roots/f", "snapshot/closed/roots/f")
	must(t, os.Chmod(dir+"/snapshot/closed/roots", 0o755))
	snapshottest.PlantLink(t, dir+"/srv/closed/roots", dir+"/snapshot/site")
	m, target := snapshottest.NewMemStore(), t.TempDir()
	root, _ := archive(t, m, Options{ReadFrom: map[string]string{dir + "/srv": dir + "/snapshot"}}, dir+"/srv/site")
	restore(t, m, root, "/", restorer.Options{Target: target})
	if info, err := os.Stat(target + dir + "/srv/site"); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the folder comes back as %v: %v", info, err)
	}
}
