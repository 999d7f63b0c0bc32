package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
	"holdfast/vault/view/tree"
	"holdfast/web/overview"
)

type snapshotsView struct {
	Search    searchForm
	Snapshots paged[snapshotRow]
	Outdated  string // why newer ones may be missing
	Buckets   string // their URL, if the vault has some
}

type searchForm struct{ Action, Snapshot, Path, Query string }

type snapshotRow struct {
	ID, Host     string
	Bucket       string
	Paths, Tags  []string
	Time         time.Time
	Size         int64
	Mark         mark   // of what it lacks
	URL, Restore string // empty if it cannot be opened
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

func (v *vaultState) snapshotRow(s *catalog.Snapshot) snapshotRow {
	row := snapshotRow{ID: short(s.ID()), Bucket: s.Bucket, Host: s.Info.Host, Paths: s.Names(), Tags: s.Info.Tags, Time: s.When(), Size: s.Info.Stats.Bytes}
	if !s.Open {
		row.Host, row.Mark = s.Device, mark{bad, say("snapshot_closed")}
		return row
	}
	row.URL, row.Restore = v.at("files", s, "/"), v.at("restore", s, "/")
	if len(s.Info.Paths) == 1 && !s.Info.MayBeRelative() { // the folders above it are only on the way
		row.URL = v.at("files", s, snapshot.PathIn(string(s.Info.Paths[0])))
	}
	if overview.Lacks(*s) {
		row.Mark = mark{watch, say("snapshot_lacks")}
	}
	return row
}

// newerElsewhere leads to the new vault of an unfinished move, to which jobs may have written. It is nil without one.
func (s *Server) newerElsewhere(name string) *concern {
	if name == "" {
		return nil
	}
	p, _ := s.cfg.Home.Load(name) // without a profile, no move has its vault
	m, found := oldvault.Unfinished(s.cfg.Home, p.Vault)
	if !found {
		return nil
	}
	return &concern{Tone: watch, Text: say("move_unfinished"), Next: say("newer_in_new_vault", "name", m.NewName), URL: s.vault(m.NewName).tabURL("snapshots")}
}

// treeOf returns the vault's tree. Without one it has answered the request, and returns nil.
func (s *Server) treeOf(w http.ResponseWriter, r *http.Request, v *vaultState) *tree.Tree {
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
		s.tell(w, r, v, notice{Text: say("verdict_unreachable"), Cause: causeOf(a.Err), Busy: true})
	default:
		s.tell(w, r, v, notice{Text: say("snapshots_loading"), Busy: true})
	}
	return a.Value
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
		searchForm{Action: v.url + "/files"}, pageOf(r, "skip", pageRows, all, func(e tree.Entry) snapshotRow { return v.snapshotRow(e.Snapshot) }), causeOf(v.tree.peek().Err), buckets,
	})
	p.Live = liveSlow
	s.render(w, r, p)
}
