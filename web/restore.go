package web

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"syscall"

	"holdfast/app/messages"
	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/p2p/denial"
	"holdfast/snapshot"
	"holdfast/vault/restore"
	"holdfast/vault/view/tree"
	"holdfast/web/overview"
)

type restoreView struct {
	In           *snapshotRow // nil if the page only shows the last restore
	Path, Target string
	Refusal      phrase
	Task         *taskView
}

func (s *Server) showRestore(w http.ResponseWriter, r *http.Request, v *vaultState) {
	view := restoreView{Task: s.task(taskKey{"restore", v.name})}
	if r.URL.Query().Has("snapshot") || view.Task == nil {
		e, ok := s.restoreEntry(w, r, v)
		if !ok {
			return
		}
		home, _ := os.UserHomeDir() // without one, the user types the whole path
		view.In, view.Path, view.Target = new(v.snapshotRow(e.Snapshot, e.Path)), e.Path, filepath.Join(home, "restored-"+s.now().Format("2006-01-02-150405"))
	}
	s.renderRestore(w, r, v, view)
}

func (s *Server) restoreEntry(w http.ResponseWriter, r *http.Request, v *vaultState) (tree.Entry, bool) {
	_, e, ok := s.entryOf(w, r, v)
	if ok && e.Snapshot == nil {
		http.Redirect(w, r, v.url+"/snapshots", http.StatusSeeOther)
		return e, false
	}
	return e, ok
}

func (s *Server) renderRestore(w http.ResponseWriter, r *http.Request, v *vaultState, view restoreView) {
	if view.In != nil && view.Task != nil && !view.Task.Running { // that result belongs to another form
		view.Task = nil
	}
	p := vaultPage(v, "snapshots", "restore", view)
	if view.Task != nil {
		p.Live = liveQuick
	}
	s.render(w, r, p)
}

func (s *Server) startRestore(w http.ResponseWriter, r *http.Request, v *vaultState) {
	e, ok := s.restoreEntry(w, r, v)
	if !ok {
		return
	}
	key := taskKey{"restore", v.name}
	view := restoreView{In: new(v.snapshotRow(e.Snapshot, e.Path)), Path: e.Path, Target: typedPlace(r.PostFormValue("target")), Task: s.task(key)}
	_, absent := os.Lstat(view.Target)
	switch {
	case !filepath.IsAbs(view.Target):
		view.Refusal = say("restore_relative")
	case absent == nil:
		view.Refusal = say("restore_exists")
	case !s.beginRestore(key, v, e, filepath.Clean(view.Target)):
		view.Refusal = say("restore_busy")
	default:
		http.Redirect(w, r, v.url+"/restore", http.StatusSeeOther)
		return
	}
	s.renderRestore(w, r, v, view)
}

func (s *Server) beginRestore(key taskKey, v *vaultState, e tree.Entry, target string) bool {
	counters := &snapshot.Counters{}
	t := &task{view: taskView{Title: say("restore_task", "path", e.Path, "target", target), Total: e.Node.Size}, counted: counters.Bytes.Load, vault: v}
	if name := e.Snapshot.Bucket; name != "" {
		t.view.Title = say("restore_task_bucket", "path", e.Path, "name", name, "target", target)
	}
	if e.Path == "/" {
		t.view.Total = e.Snapshot.Info.Stats.Bytes
	}
	return s.start(key, t, func(ctx context.Context) concern {
		verdict, err := v.Restore(ctx, overview.Restoring{
			Snapshot: e.Snapshot.ID(), Bucket: e.Snapshot.Bucket, Path: e.Path, Target: target, Counters: counters,
			Warn:   func(text string) { t.warn("", text) },
			Failed: func(path string, err error) { t.warn(messages.WarnNotRestored, path+": "+err.Error()) },
		})
		store := situation.OfProfile(s.cfg.Home, v.name)
		if err != nil {
			t.log(err.Error())
			return concern{Tone: bad, Text: say("restore_failed"), Next: restoreCause(store, err)}
		}
		if verdict == restore.Lost {
			if plan := store.WithDisks(situation.WithCopies(store.Healing(), store.Leads())); len(plan) > 0 {
				return withPlan(v, concern{Tone: bad, Text: say("restore_gone")}, withFriendsNames(plan, s.know(v).Copies))
			}
		}
		_, notes := conditionOf(e.Snapshot, e.Path)
		return restoreResult(verdict, notes)
	})
}

// restoreCause says why a restore has stopped, and what to do.
func restoreCause(store situation.Store, err error) phrase {
	kind := errkind.Of(err)
	isUnreached := kind == errkind.Network || kind == errkind.OutOfReach || denial.Silence(err)
	switch {
	case kind == errkind.Full:
		return say("restore_full")
	case kind == errkind.Lost:
		return say("next_check")
	case kind == errkind.NoRight:
		return say("exit_no_right")
	case denial.In(err) && !store.Alone:
		return say("next_refused")
	case store.HasFault():
		return sayPlan(store.Next())
	case isUnreached, denial.In(err): // a store refuses while its disks are missing
		return say("error_network")
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return say("restore_refused")
	}
	return say("exit_other")
}

func restoreResult(verdict restore.Verdict, notes []phrase) concern {
	switch {
	case verdict == restore.Lost:
		return concern{Tone: bad, Text: say("restore_lost"), Next: say("next_check")}
	case verdict == restore.OutOfReach:
		return concern{Tone: bad, Text: say("restore_out_of_reach"), Next: say("next_unseen")}
	case verdict == restore.Stale:
		return concern{Tone: watch, Text: say("restore_done"), Next: say("bucket_stale")}
	case verdict < restore.Renamed:
		return concern{Tone: bad, Text: say("restore_failed"), Next: say("exit_other")}
	case len(notes) > 0:
		return concern{Tone: watch, Text: say("restore_done"), Next: notes[0]}
	case verdict != restore.Whole:
		return concern{Tone: watch, Text: say("restore_done"), Next: say("restore_altered")}
	}
	return concern{Tone: sound, Text: say("restore_done")}
}
