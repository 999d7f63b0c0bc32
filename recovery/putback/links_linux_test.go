package putback

import (
	"errors"
	"os"
	"testing"

	"holdfast/internal/system/linkguard"
)

const deploy = 4321

// giveToDeploy changes the owner of names, and not of what they lead to.
func giveToDeploy(t *testing.T, paths ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("the rule for links is root's")
	}
	for _, path := range paths {
		if err := os.Lchown(path, deploy, deploy); err != nil {
			t.Fatal(err)
		}
	}
}

// Each step is called as if the link had come after the checks of Move.
func TestLinkThatComesAfterTheChecksLeadsNowhere(t *testing.T) {
	m, outside := newMachine(t, t.TempDir()), t.TempDir()
	m.create(outside, "empty/", "roots")
	m.create(m.restored(""), "site/a")
	m.create(m.root, "door>"+outside)
	door, from := m.root+"/door", m.restored("site")
	giveToDeploy(t, door, from)
	restored, err := os.Stat(from)
	if err != nil {
		t.Fatal(err)
	}
	steps := move{stages: map[string]bool{}}
	_, ofEmpty := steps.run(t.Context(), m.Rules, from, door+"/empty")
	_, ofMissing := steps.run(t.Context(), m.Rules, from, door+"/new/site")
	for step, err := range map[string]error{
		"an empty folder": ofEmpty,
		"missing parents": ofMissing,
		"a move":          steps.rename(t.Context(), from, door+"/site"),
		"a move of roots": steps.rename(t.Context(), door+"/roots", m.root+"/taken"),
		"a copy":          steps.copyOver(t.Context(), transfer{from, door + "/site"}),
		"a new owner":     makeLike(door, 0o777, restored),
	} {
		if !errors.Is(err, linkguard.ErrForeignLink) {
			t.Errorf("%s: %v", step, err)
		}
	}
	if entries, err := os.ReadDir(outside); err != nil || len(entries) != 2 {
		t.Errorf("the folder behind the link has %v: %v", entries, err)
	}
}

func TestNothingIsCopiedIntoAnotherUsersStage(t *testing.T) {
	m, outside := newMachine(t, t.TempDir()), t.TempDir()
	m.create(m.restored(""), "file")
	m.create(m.root, stageName+"/file>"+outside+"/roots")
	m.create(outside, "roots")
	copied := transfer{m.restored("file"), m.root + "/file"}
	giveToDeploy(t, copied.stage(), copied.staged())
	err := (&move{stages: map[string]bool{copied.stage(): true}}).copyOver(t.Context(), copied)
	if got, _ := os.ReadFile(outside + "/roots"); err == nil || string(got) != "roots" {
		t.Errorf("root's file has %q: %v", got, err)
	}
}

func TestTargetBehindADeployUsersLinkIsPutBack(t *testing.T) {
	app := t.TempDir()
	m := newMachine(t, app+"/current")
	m.create(app, "release/", "current>release")
	giveToDeploy(t, app, app+"/release", app+"/current")
	m.create(m.restored(""), "site/releases/1/index.php", "site/current>releases/1")
	giveToDeploy(t, m.restored("site/current"), m.restored("site/releases/1"))
	if left, err := m.move("site"); err != nil || len(left) > 0 {
		t.Fatal(left, err)
	}
	m.wantFiles(m.root, "site/current", "site/releases/1/index.php")
}
