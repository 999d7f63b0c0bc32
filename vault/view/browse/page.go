package browse

import (
	"cmp"
	"context"
	"embed"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/visible"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/tree"
)

//go:embed page.html
var files embed.FS

const (
	pageRows     = 500
	mostSearched = 5_000_000
	longText     = 300 // characters of what a snapshot says of itself
)

// view is what one page shows.
type view struct {
	Vault, Home, Here, Title string
	Query                    string
	Next, Previous           string
	Trail                    []link
	In                       *snapshotRow // nil above the snapshots
	Notes                    []string
	Buckets                  bool // the vault has some
	Snapshots                []snapshotRow
	Entries                  []entryRow
}

type link struct{ Name, URL string }

type snapshotRow struct {
	URL, ID, Host, Device, Paths, Tags string
	Bucket                             bool
	Time                               time.Time
	Size                               int64
	Latest, Partial, Closed, Lacks     bool
}

type entryRow struct {
	Name, URL, Note string
	Dir, File, Zip  bool
	Size            int64
	Time            time.Time
	In              snapshotRow // of a hit
}

// urlOf names a snapshot by its ID, so that a link keeps its meaning when latest moves.
func (h *handler) urlOf(snap *catalog.Snapshot, at string) string {
	switch {
	case snap != nil && snap.Bucket != "":
		at = tree.BucketsPath + "/" + snap.Bucket + at
	case snap != nil:
		at = "/ids/" + snap.ID() + at
	}
	return (&url.URL{Path: "/" + h.secret + at}).EscapedPath()
}

func (h *handler) show(w http.ResponseWriter, r *http.Request, dir tree.Entry) {
	v := h.viewOf(dir)
	v.Query = strings.TrimSpace(r.URL.Query().Get("q"))
	skip, _ := strconv.Atoi(r.URL.Query().Get("skip")) // what is no number is the first page
	if skip = max(skip, 0); skip > 0 {
		v.Previous = v.from(max(skip-pageRows, 0))
	}
	switch {
	case v.Query != "":
		h.addHits(r.Context(), v, dir)
	case dir.Snapshot == nil && dir.Path != "/hosts" && dir.Path != "/tags" && dir.Path != tree.BucketsPath:
		h.addSnapshots(r.Context(), v, dir, skip)
	default:
		if err := h.addEntries(r.Context(), v, dir, skip); err != nil {
			refuse(w, err)
			return
		}
	}
	h.page.Serve(w, v)
}

func (v *view) from(skip int) string { return fmt.Sprintf("%s?skip=%d", v.Here, skip) }

func (h *handler) viewOf(dir tree.Entry) *view {
	v := &view{Vault: h.t.Name(), Home: h.urlOf(nil, "/"), Here: h.urlOf(dir.Snapshot, dir.Path), Buckets: h.t.HasBuckets()}
	trail := []link{{"Snapshots of " + v.Vault, v.Home}}
	if s := dir.Snapshot; s != nil {
		v.In, v.Notes = new(h.snapshotRow(s)), notesOn(s)
		trail = append(trail, link{v.In.ID, v.In.URL})
	}
	at := ""
	for name := range strings.SplitSeq(dir.Path, "/") {
		if name != "" {
			at += "/" + name
			trail = append(trail, link{visible.Text(name), h.urlOf(dir.Snapshot, at)})
		}
	}
	v.Trail, v.Title = trail[:len(trail)-1], trail[len(trail)-1].Name
	return v
}

// notesOn says what a snapshot lacks.
func notesOn(s *catalog.Snapshot) (notes []string) {
	if s.Doubt != nil {
		notes = append(notes, "The newest writes may be missing, since too few nodes answer.")
	}
	if s.Info.Partial {
		notes = append(notes, "This is a checkpoint of an unfinished backup. It has only some of the files.")
	}
	if n := s.Info.Stats.Unread; n > 0 {
		notes = append(notes, fmt.Sprintf("The backup could not read %d of its files and folders completely.", n))
	}
	for _, text := range s.FlawTexts() {
		notes = append(notes, brief(text))
	}
	return notes
}

func brief(texts ...string) string {
	all := strings.Join(texts, ", ")
	if short := fmt.Sprintf("%.*s", longText, all); short != all {
		all = short + "…"
	}
	return visible.Text(all)
}

func (h *handler) snapshotRow(s *catalog.Snapshot) snapshotRow {
	return snapshotRow{
		URL: h.urlOf(s, "/"), ID: cmp.Or(s.Bucket, s.ID()[:8]), Bucket: s.Bucket != "", Host: brief(s.Info.Host), Device: brief(s.Device), Paths: brief(s.Names()...), Tags: brief(s.Info.Tags...),
		Time: s.When(), Size: s.Info.Stats.Bytes, Partial: s.Info.Partial, Closed: !s.Open, Lacks: len(notesOn(s)) > 0,
	}
}

func (h *handler) entryRow(e tree.Entry) entryRow {
	row := entryRow{
		Name: visible.Text(e.Name), Dir: e.IsDir(), File: e.Node.Type == snapshot.File, Zip: e.IsDir() && e.Snapshot != nil,
		Size: e.Node.Size, Time: e.Node.MTime.Time(),
	}
	switch {
	case isOffered(e):
		row.URL = h.urlOf(e.Snapshot, e.Path)
	case e.Node.Type == snapshot.Symlink:
		row.Note = "link to " + brief(string(e.Node.Target))
	default:
		row.Note = "special file: " + string(e.Node.Type)
	}
	return row
}

// addSnapshots lists a folder of snapshots, the newest first. Such folders are in memory and cannot fail.
func (h *handler) addSnapshots(ctx context.Context, v *view, dir tree.Entry, skip int) {
	if dir.Path == "/" {
		dir, _ = h.t.Lookup(ctx, dir, "snapshots")
	}
	var all []*catalog.Snapshot
	var latest *catalog.Snapshot
	for e := range h.t.List(ctx, dir) {
		if e.IsDir() {
			all = append(all, e.Snapshot)
		} else {
			latest = e.Follow().Snapshot
		}
	}
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b *catalog.Snapshot) int { return b.When().Compare(a.When()) })
	if all = all[min(skip, len(all)):]; len(all) > pageRows {
		all, v.Next = all[:pageRows], v.from(skip+pageRows)
	}
	for _, s := range all {
		row := h.snapshotRow(s)
		row.Latest = s == latest
		v.Snapshots = append(v.Snapshots, row)
	}
}

func (h *handler) addEntries(ctx context.Context, v *view, dir tree.Entry, skip int) error {
	seen := 0
	for e, err := range h.t.List(ctx, dir) {
		if err != nil {
			return err
		}
		if len(v.Entries) == pageRows {
			v.Next = v.from(seen)
			break
		}
		if seen++; seen > skip {
			v.Entries = append(v.Entries, h.entryRow(e))
		}
	}
	return nil
}

func (h *handler) addHits(ctx context.Context, v *view, dir tree.Entry) {
	found := h.t.Search(ctx, dir, tree.Query{Text: v.Query, Hits: pageRows, Entries: mostSearched})
	for _, e := range found.Hits {
		row := h.entryRow(e)
		row.Name, row.In = visible.Text(e.Path), h.snapshotRow(e.Snapshot)
		v.Entries = append(v.Entries, row)
	}
	if found.Cut {
		v.Notes = append(v.Notes, "The search stopped early, and more may match. Type more of the name, search in a folder, or use holdfast find.")
	}
	if found.Unread > 0 {
		v.Notes = append(v.Notes, fmt.Sprintf("The search could not read %d of the folders. The output of holdfast browse says why.", found.Unread))
	}
}
