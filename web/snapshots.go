package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"holdfast/health/situation"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
	"holdfast/vault/view/tree"
)

type snapshotsView struct {
	Search    searchForm
	Snapshots paged[snapshotRow]
	Outdated  string // why newer ones may be missing
	Buckets   string // their URL, if the vault has some
	Deleted   string // the URL of the deleted files
}

type searchForm struct{ Action, Snapshot, Path, Query string }

type snapshotRow struct {
	ID, Host     string
	Bucket       string
	Paths, Tags  []string
	Time         time.Time
	Size         int64
	Mark         mark     // of its gravest flaw, or of what it lacks
	Notes        []phrase // the same in sentences
	URL, Restore string   // empty if it cannot be opened
}

// at is the URL of a page about a path in a snapshot.
func (v *vaultState) at(page string, s *catalog.Snapshot, path string) string {
	return v.url + "/" + page + "?" + url.Values{"snapshot": {refOf(s)}, "path": {path}}.Encode()
}

// bucketRef, with a bucket's name or alone, takes the place of a snapshot's ID in a URL.
const bucketRef = "bucket:"

func refOf(s *catalog.Snapshot) string {
	if s.Bucket != "" {
		return bucketRef + s.Bucket
	}
	return s.ID()
}

func (v *vaultState) bucketsURL() string { return v.url + "/files?snapshot=" + bucketRef }

// snapshotRow describes a snapshot for a reader of one path.
func (v *vaultState) snapshotRow(s *catalog.Snapshot, path string) snapshotRow {
	row := snapshotRow{ID: short(s.ID()), Bucket: s.Bucket, Host: s.Info.Host, Paths: s.Names(), Tags: s.Info.Tags, Time: s.When(), Size: s.Info.Stats.Bytes}
	if !s.Open {
		row.Host, row.Mark = s.Device, mark{bad, say("snapshot_closed")}
		return row
	}
	row.URL, row.Restore = v.at("files", s, "/"), v.at("restore", s, "/")
	if len(s.Info.Paths) == 1 && !s.Info.MayBeRelative() { // the folders above it are only on the way
		row.URL = v.at("files", s, snapshot.PathIn(string(s.Info.Paths[0])))
	}
	row.Mark, row.Notes = conditionOf(s, path)
	return row
}

// conditionOf words what is known against a snapshot at a path. The mark is zero if nothing is.
func conditionOf(s *catalog.Snapshot, path string) (gravest mark, notes []phrase) {
	note := func(m mark, text phrase) {
		if len(notes) == 0 {
			gravest = m
		}
		notes = append(notes, text)
	}
	for _, kind := range s.FlawKinds(path) {
		switch kind {
		case catalog.AfterLoss:
			note(mark{bad, say("snapshot_after_loss")}, say("files_after_loss"))
		case catalog.MissingDisk:
			note(mark{watch, say("snapshot_lacks")}, say("files_missing_disk"))
		case catalog.TornDatabase:
			note(mark{watch, say("snapshot_torn")}, say("files_torn"))
		}
	}
	if s.Info.Partial || s.Info.Stats.Unread > 0 {
		note(mark{watch, say("snapshot_lacks")}, say("files_lacking"))
	}
	return gravest, notes
}

// elsewhere leads to the vaults that a move connects with one, and that may have snapshots which it lacks.
func (s *Server) elsewhere(r *http.Request, name string) (all []concern) {
	if name == "" {
		return nil
	}
	p, _ := s.cfg.Home.Load(name) // without a profile, no move has its vault
	if m, found := oldvault.Unfinished(s.cfg.Home, p.Vault); found {
		next := say("newer_in_new_vault", "name", m.NewName)
		all = append(all, concern{Tone: watch, Text: say("concern_move_unfinished"), Next: next, URL: sameIn(s.vault(m.NewName), r)})
	}
	for _, old := range s.know(s.vault(name)).OldVaults {
		all = append(all, concern{Tone: watch, Text: say("older_in_old_vault", "name", old), URL: sameIn(s.vault(old), r)})
	}
	return all
}

// sameIn returns the address of a request's search or versions in another vault, or else that of its snapshots.
func sameIn(v *vaultState, r *http.Request) string {
	switch q := r.URL.Query(); {
	case q.Get("q") != "":
		return v.url + "/files?" + url.Values{"q": {q.Get("q")}}.Encode()
	case strings.HasSuffix(r.URL.Path, "/versions"):
		return v.url + "/versions?" + url.Values{"path": {q.Get("path")}}.Encode()
	}
	return v.tabURL("snapshots")
}

// unreachable says why a vault cannot be read, with the step that the overview names.
func (s *Server) unreachable(v *vaultState, text phrase, err error) notice {
	store := s.askStore(v.name)
	return notice{Text: text, Next: nextForUnchecked(store, err), Cause: causeOf(err)}
}

// hasNoDisk reports whether all disks of a vault are away, so that asking it would only take long.
func (s *Server) hasNoDisk(v *vaultState) bool {
	store := s.askStore(v.name)
	hasSound := slices.ContainsFunc(store.Folders, func(f situation.Folder) bool { return f.Fault != situation.Missing })
	return store.Alone && len(store.Folders) > 0 && !hasSound
}

// treeOf returns the vault's tree. Without one it has answered the request, and returns nil.
func (s *Server) treeOf(w http.ResponseWriter, r *http.Request, v *vaultState) *tree.Tree {
	if rest, isResting := s.restOf(v); isResting {
		s.tell(w, r, v, notice{Text: rest.Text, Next: rest.Next})
		return nil
	}
	if s.hasNoDisk(v) {
		s.awaitVault(w, r, v, nil)
		return nil
	}
	a := v.tree.ask(s, question[*tree.Tree]{every: renewal(v.tree.peek().Err), work: func(ctx context.Context) (*tree.Tree, error) {
		known := v.tree.peek()
		if known.Value == nil {
			return v.Tree(ctx)
		}
		if known.Outdated {
			known.Value.ExpireBuckets()
		}
		return known.Value, known.Value.Refresh(ctx)
	}}, patience)
	if r.Method == http.MethodGet { // a form that is sent must not be lost
		a = a.current()
	}
	switch {
	case a.Have:
	case errors.Is(a.Err, replica.ErrNoRight):
		s.tell(w, r, v, notice{Text: say("may_not_read"), Cause: causeOf(a.Err)})
	case a.Err != nil:
		s.awaitVault(w, r, v, a.Err)
	default:
		s.tell(w, r, v, notice{Text: say("snapshots_loading"), Busy: true})
	}
	return a.Value
}

func (s *Server) awaitVault(w http.ResponseWriter, r *http.Request, v *vaultState, err error) {
	n := s.unreachable(v, say("verdict_unreachable"), err)
	n.Busy = true
	s.tell(w, r, v, n)
}

// tell shows a notice in place of a page about snapshots. A busy one gives way to the page as soon as it can.
func (s *Server) tell(w http.ResponseWriter, r *http.Request, v *vaultState, n notice) {
	p := vaultPage(v, "snapshots", "notice", n)
	if n.Busy {
		w.Header().Set("Refresh", "2")
	}
	s.render(w, r, p)
}

func (s *Server) showSnapshots(w http.ResponseWriter, r *http.Request, v *vaultState) {
	v.tree.renewFor(r)
	t := s.treeOf(w, r, v)
	if t == nil {
		return
	}
	all := slices.Clone(t.Snapshots())
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b tree.Entry) int { return b.Snapshot.When().Compare(a.Snapshot.When()) })
	buckets := ""
	if t.HasBuckets() {
		buckets = v.bucketsURL()
	}
	p := vaultPage(v, "snapshots", "snapshots", snapshotsView{
		searchForm{Action: v.url + "/files"}, pageOf(r, "skip", pageRows, all, func(e tree.Entry) snapshotRow { return v.snapshotRow(e.Snapshot, "/") }), causeOf(v.tree.peek().Err), buckets,
		v.url + "/deleted",
	})
	p.Live, p.Age = liveSlow, v.tree.peek().age(v.url, s.now())
	s.render(w, r, p)
}
