//go:build slow

package web

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/health/situation"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
)

func TestTheKitIsNotOfferedForAVetoThatNeedsAGuardian(t *testing.T) {
	f := eventful()
	f.facts.Requests[0].OwnerVetoes = false
	m := newMachine(t, []string{"shop"}, f).serve()
	for _, page := range []string{"", "deletions", "do/veto?request=ea8ef63200"} {
		body := m.until("vault/shop/"+page, "Only they can veto it")
		if strings.Contains(body, "/do/veto") || strings.Contains(body, `name="kit"`) {
			t.Errorf("%s:\n%s", page, body)
		}
	}
}

func TestTheWayBackFromALossRestoresTheWholeSnapshot(t *testing.T) {
	newMachine(t, []string{"shop"}, eventful()).serve().until("vault/shop/", "/restore?path=%2F&amp;snapshot=9e07")
}

func TestARewindSaysWhatStaysClosed(t *testing.T) {
	m := acting(t, prints(`{"message_type":"bucket_rewind","complete":true,"existed":true,"back":{"objects":1},"left_closed":{"policy":true}}`))
	const page = "vault/shop/do/rewind?run=1"
	preview := m.step(page, url.Values{"bucket": {"photos"}, "to": {"2h"}}, "stays closed")
	if body := m.step(page, confirmation(preview), "are as they were"); !strings.Contains(body, "finding watch") || !strings.Contains(body, "stays closed") {
		t.Error(body)
	}
}

func TestARecoveryAfterALossNamesTheBuckets(t *testing.T) {
	m := newMachine(t, nil).standIn(prints(`{"message_type":"recover","name":"shop","buckets":["photos"]}`, `{"message_type":"loss_choice"}`))
	m.serve().ask("POST", m.url+"recover", url.Values{"kit": {someWords}, "target": {"/back"}})
	if body := m.until("recover", "after a sudden loss"); !strings.Contains(body, "not restored: <bdi>photos") {
		t.Error(body)
	}
}

func TestAMissingDiskIsTheHeadline(t *testing.T) {
	for _, isDead := range []bool{false, true} {
		f := onOwnDisks(alarmed())
		f.dead.Store(isDead)
		store := situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/mnt/a", Fault: situation.Missing}, {Path: "/mnt/b"}}}
		newMachine(t, []string{"shop"}, f).withStore(store).serve().until("vault/shop/", `class="lead">The disk with <bdi>/mnt/a</bdi> is missing.`)
	}
}

func TestAnEmptyVaultSoonShowsItsFirstBackup(t *testing.T) {
	f := empty()
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/jobs", ">empty<")
	f.changed.Store(&healthy().facts)
	m.ahead.Store(int64(freshFor))
	m.until("vault/shop/jobs", ">safe<")
}

func TestATakeOverKeepsTheRulesOfTheOldJob(t *testing.T) {
	f, folder := healthy(), filepath.Join(t.TempDir(), "shop")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	keys := settings.Keys{}.With("paths", "/srv/shop").With("exclude", "/srv/shop/cache").With("keep.yearly", "10").With("before", "a hook")
	f.recalled = &f.facts // as after a restart, before the first check has ended
	f.hang.Store(true)
	f.machines = []settings.Machine{{Settings: settings.Settings{Jobs: []settings.Job{{Name: "shop", Keys: keys}}}}}
	m := newMachine(t, []string{"shop"}, f)
	m.standIn(`cp "$HOLDFAST_HOME/resume-from-page.toml" "$0.reviewed"` + "\n" + prints(`{"message_type":"setup","complete":true}`))
	const page = "vault/shop/do/resume?run=1"
	m.serve().until(page, `name="paths"`)
	preview := m.step(page, url.Values{"paths": {folder}, "offer": {"1"}, "hour": {"22:00"}}, "keep.yearly")
	m.step(page, confirmation(preview), "Your files are backed up")

	got, err := resume.ReadReviewed(m.cfg.Program + ".reviewed")
	if err != nil || len(got.Jobs) != 1 {
		t.Fatalf("%+v, %v", got, err)
	}
	for key, want := range map[string]string{"paths": folder, "exclude": filepath.Join(folder, "cache"), "keep.yearly": "10", "schedule": "daily 22:00", "before": ""} {
		if value := strings.Join(got.Jobs[0].Keys.Values(key), ","); value != want {
			t.Errorf("%s is %q, not %q", key, value, want)
		}
	}
	if got.Jobs[0].Name == "shop" {
		t.Error("a job without its hook counts as resumed")
	}
}

func TestNoTakeOverIsOfferedWithoutTheOldSettings(t *testing.T) {
	f := healthy()
	m := newMachine(t, []string{"shop"}, f).standIn("").serve()
	const page = "vault/shop/do/resume?run=1"
	m.until(page, `name="paths"`)
	f.dead.Store(true)
	if body := m.step(page, url.Values{"paths": {t.TempDir()}, "offer": {"1"}}, errDead.Error()); strings.Contains(body, "will back up") {
		t.Errorf("the take-over is offered:\n%s", body)
	}
}
