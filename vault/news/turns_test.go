//go:build slow

package news

import (
	"errors"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/vault/deletion/requests"
)

// The owner's key enrols a device again and again, and asks for a deletion while the watcher mails that.
func TestBacklogKeepsNoWatcherFromLooking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, start := SeenFile(filepath.Join(t.TempDir(), "seen")), time.Now()
		sent := map[string]time.Time{}
		routes := []Route{{Pass: func(n News) error {
			time.Sleep(20 * time.Second)
			sent[n.ID] = time.Now()
			return nil
		}}}
		if err := errors.Join(file.Deliver(nil, routes)); err != nil {
			t.Fatal(err)
		}
		var all []News
		for i := range 2000 {
			all = append(all, News{ID: strconv.Itoa(i), Kind: NewsEnrolled})
		}
		if failed, _ := file.Deliver(all, routes); (failed == nil) != (len(sent) == len(all)) {
			t.Errorf("%d sent: %v", len(sent), failed)
		}
		before := len(sent)
		_, _ = file.Deliver(append(all, News{ID: "request", Kind: NewsRequest, Open: true}), routes)
		if at, ok := sent["request"]; !ok || at.Sub(start) > time.Hour {
			t.Errorf("the request was sent after %v", at.Sub(start))
		}
		if len(sent) < before+2 {
			t.Error("the backlog does not follow")
		}
	})
}

// Whoever carries out a request can have a new release of it certified for every look.
func TestReminderGoesBeforeLaterReleases(t *testing.T) {
	k := &requests.Case{}
	now, _ := inTurns([]News{{Kind: NewsRelease, Case: k, Open: true}, {Kind: NewsLastLook, Case: k, Open: true}})
	if now[0].Kind != NewsLastLook {
		t.Errorf("%s goes first", now[0].Kind)
	}
}

func TestEnrolmentsHideNoCharter(t *testing.T) {
	now, _ := inTurns([]News{{Kind: NewsEnrolled}, {Kind: NewsEnrolled}, {Kind: NewsCharter}})
	if now[1].Kind != NewsCharter {
		t.Error("the charter waits for all enrolments")
	}
}
