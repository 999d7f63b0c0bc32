package web

import (
	"context"
	"errors"
	"net/http"
	"path"
	"strings"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/browse"
	"holdfast/vault/view/past"
	"holdfast/vault/view/tree"
	"holdfast/web/overview"
)

const (
	fileRows     = 200
	mostSearched = 5_000_000 // entries
	searchLimit  = time.Minute
)

type filesView struct {
	Search            searchForm
	In                *snapshotRow // nil in a search of all snapshots
	Buckets           bool         // it lists them
	Trail             []link
	Download, Restore string // of the folder
	Files             []fileRow
	Pager             pager
	Notes             []phrase
}

type fileRow struct {
	Mark                        mark   // of a hit: see flawMark
	Name, URL                   string // of a folder
	Kind                        string // folder, file or other
	Size                        int64
	Modified, Seen              time.Time // a hit was last seen in a snapshot of that time
	Download, Versions, Restore string
}

// entryOf finds what the address names: the root if it names no snapshot. Otherwise it has answered the request.
func (s *Server) entryOf(w http.ResponseWriter, r *http.Request, v *vaultState) (*tree.Tree, tree.Entry, bool) {
	t, q := s.treeOf(w, r, v), r.URL.Query()
	if t == nil {
		return nil, tree.Entry{}, false
	}
	if q.Get("snapshot") == "" {
		return t, t.Root(), true
	}
	top := "/ids/" + q.Get("snapshot")
	if name, ok := strings.CutPrefix(q.Get("snapshot"), bucketRef); ok {
		top = tree.BucketsPath + "/" + name
	}
	e, err := t.Find(r.Context(), top+"/"+q.Get("path"))
	switch {
	case errors.Is(err, tree.ErrNotFound) || err == nil && e.Snapshot == nil && e.Path != tree.BucketsPath:
		s.refuse(w, r, http.StatusNotFound, say("no_such_file"), nil)
	case err != nil:
		s.refuseUnread(w, r, v, err)
	default:
		return t, e, true
	}
	return nil, tree.Entry{}, false
}

// refuseUnread answers for data that cannot be read now. The error may be nil.
func (s *Server) refuseUnread(w http.ResponseWriter, r *http.Request, v *vaultState, err error) {
	n := notice{Text: say("files_unread"), Cause: causeOf(err)}
	if store := s.askStore(v.name); store.HasFault() {
		n.Next = sayPlan(store.Next())
	}
	p := vaultPage(v, "snapshots", "notice", n)
	p.Status = http.StatusBadGateway
	s.render(w, r, p)
}

func (s *Server) download(w http.ResponseWriter, r *http.Request, v *vaultState) {
	t, e, ok := s.entryOf(w, r, v)
	if !ok {
		return
	}
	if err := browse.Send(w, r, t, e); err != nil {
		s.refuseUnread(w, r, v, err)
	}
}

func (s *Server) showFiles(w http.ResponseWriter, r *http.Request, v *vaultState) {
	t, dir, ok := s.entryOf(w, r, v)
	if !ok {
		return
	}
	view := v.filesViewOf(dir)
	view.Search.Query = strings.TrimSpace(r.URL.Query().Get("q"))
	switch {
	case view.Search.Query != "":
		v.addHits(r.Context(), &view, t, dir)
	case dir.Snapshot == nil && dir.Path != tree.BucketsPath:
		http.Redirect(w, r, v.url+"/snapshots", http.StatusSeeOther)
		return
	case !dir.IsDir():
		view.Files = []fileRow{v.fileRow(dir)}
	default:
		if err := v.addEntries(r, &view, t, dir); err != nil {
			s.refuseUnread(w, r, v, err)
			return
		}
	}
	s.render(w, r, vaultPage(v, "snapshots", "files", view))
}

func (v *vaultState) filesViewOf(dir tree.Entry) filesView {
	view := filesView{Search: searchForm{Action: v.url + "/files"}}
	snap := dir.Snapshot
	if view.Buckets = snap == nil && dir.Path == tree.BucketsPath; snap == nil {
		return view
	}
	view.In, view.Search.Snapshot, view.Search.Path = new(v.snapshotRow(snap, dir.Path)), refOf(snap), dir.Path
	view.Download, view.Restore = v.at("download", snap, dir.Path), v.at("restore", snap, dir.Path)
	view.Trail = []link{{URL: v.at("files", snap, "/"), Text: say("files_top")}}
	at := ""
	for name := range strings.FieldsFuncSeq(dir.Path, func(r rune) bool { return r == '/' }) {
		at += "/" + name
		view.Trail = append(view.Trail, link{URL: v.at("files", snap, at), Text: say("as_is", "text", name)})
	}
	view.Trail[len(view.Trail)-1].Current = true
	if snap.Doubt != nil {
		view.Notes = append(view.Notes, say("bucket_stale"))
	}
	view.Notes = append(view.Notes, view.In.Notes...)
	return view
}

func (v *vaultState) fileRow(e tree.Entry) fileRow {
	row := fileRow{Name: e.Name, Kind: "other", Size: e.Node.Size, Modified: e.Node.MTime.Time(), Restore: v.at("restore", e.Snapshot, e.Path)}
	switch {
	case e.IsDir():
		row.Kind, row.URL, row.Download = "folder", v.at("files", e.Snapshot, e.Path), v.at("download", e.Snapshot, e.Path)
	case e.Node.Type == snapshot.File:
		row.Kind, row.Download, row.Versions = "file", v.at("download", e.Snapshot, e.Path), v.at("versions", e.Snapshot, e.Path)
	}
	if e.Snapshot.Bucket != "" {
		row.Versions = ""
	}
	return row
}

func (v *vaultState) addEntries(r *http.Request, view *filesView, t *tree.Tree, dir tree.Entry) error {
	skip, seen := skipOf(r, "skip"), 0
	for e, err := range t.List(r.Context(), dir) {
		if err != nil {
			return err
		}
		if seen++; len(view.Files) == fileRows {
			break
		}
		if seen > skip {
			view.Files = append(view.Files, v.fileRow(e))
		}
	}
	view.Pager = pagerOf(r, "skip", skip, fileRows, seen > skip+fileRows)
	return nil
}

func (v *vaultState) addHits(ctx context.Context, view *filesView, t *tree.Tree, dir tree.Entry) {
	ctx, cancel := context.WithTimeout(ctx, searchLimit)
	defer cancel()
	found := t.Search(ctx, dir, tree.Query{Text: view.Search.Query, Hits: fileRows, Entries: mostSearched})
	for _, e := range found.Hits {
		row := v.fileRow(e)
		row.Name, row.Seen = e.Path, e.Snapshot.When()
		row.Mark = flawMark(e.Snapshot, e.Path)
		view.Files = append(view.Files, row)
	}
	if found.Cut {
		view.Notes = append(view.Notes, say("search_cut"))
	}
	if found.Unread > 0 {
		view.Notes = append(view.Notes, say("search_unread", "n", found.Unread))
	}
}

type versionsView struct {
	Path     string
	Versions paged[versionRow]
	Unread   string // why some may be missing
}

type versionRow struct {
	Number            int // 0 if the file was deleted
	Host              string
	First, Last       time.Time
	Size              int64
	Download, Restore string
	Mark              mark // see flawMark
}

func (s *Server) showVersions(w http.ResponseWriter, r *http.Request, v *vaultState) {
	at := path.Clean("/" + r.URL.Query().Get("path"))
	a := v.history.ask(s, question[overview.History]{at, checkEvery, func(ctx context.Context) (overview.History, error) { return v.History(ctx, at) }}, patience)
	switch {
	case a.Err != nil:
		s.tell(w, r, v, s.unreachable(v, say("files_unread"), a.Err))
		return
	case !a.Have:
		s.tell(w, r, v, notice{Text: say("versions_loading"), Busy: true})
		return
	}
	var newestFirst []*past.Version
	for i := range a.Value.Versions {
		newestFirst = append(newestFirst, a.Value.Versions[len(a.Value.Versions)-1-i])
	}
	p := vaultPage(v, "snapshots", "versions", versionsView{at, pageOf(r, "skip", pageRows, newestFirst, v.versionRow), causeOf(a.Value.Unread)})
	p.Live = liveSlow
	s.render(w, r, p)
}

func (v *vaultState) versionRow(one *past.Version) versionRow {
	row := versionRow{Number: one.Number, Host: one.Last.Info.Host, First: one.First.When(), Last: one.Last.When()}
	row.Mark = flawMark(one.Last, one.Path)
	if one.Node != nil {
		row.Size, row.Download, row.Restore = one.Node.Size, v.at("download", one.Last, one.Path), v.at("restore", one.Last, one.Path)
	}
	return row
}

// flawMark is zero unless a snapshot has a flaw at a path. What else its backup has missed says nothing about that file.
func flawMark(s *catalog.Snapshot, path string) mark {
	if len(s.FlawKinds(path)) == 0 {
		return mark{}
	}
	gravest, _ := conditionOf(s, path)
	return gravest
}
