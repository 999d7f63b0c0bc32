package web

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"holdfast/vault/view/past"
	"holdfast/web/overview"
)

// deletedView is the list of holdfast find --deleted.
type deletedView struct {
	Files    paged[fileRow]
	Unread   string // why some may be missing
	Undelete link
}

func (s *Server) showDeleted(w http.ResponseWriter, r *http.Request, v *vaultState) {
	since := s.now().Add(-past.UsualLookBack)
	find := func(ctx context.Context) (overview.Deleted, error) { return v.Deleted(ctx, since) }
	a := v.deleted.ask(s, question[overview.Deleted]{"", checkEvery, find}, patience)
	switch {
	case a.Err != nil:
		s.tell(w, r, v, s.unreachable(v, say("files_unread"), a.Err))
		return
	case !a.Have:
		s.tell(w, r, v, notice{Text: say("versions_loading"), Busy: true})
		return
	}
	newestFirst := slices.Clone(a.Value.Files)
	slices.SortStableFunc(newestFirst, func(a, b past.Gone) int { return b.By.When().Compare(a.By.When()) })
	view := deletedView{pageOf(r, "skip", fileRows, newestFirst, v.goneRow), causeOf(a.Value.Unread), v.button("undelete")}
	p := vaultPage(v, "snapshots", "deleted", view)
	p.Live = liveSlow
	s.render(w, r, p)
}

func (v *vaultState) goneRow(g past.Gone) fileRow {
	return fileRow{
		Name: g.Path, Size: g.Node.Size, Seen: g.By.When(), Mark: flawMark(g.Last, g.Path),
		Versions: v.at("versions", g.Last, g.Path), Restore: v.at("restore", g.Last, g.Path),
	}
}

func undeleteForm(o *order) form {
	home, _ := os.UserHomeDir() // without one, the user types the whole path
	folder := filepath.Join(home, "deleted-"+o.now().Format("2006-01-02"))
	return form{Fields: []input{ask(inputText, "target", "restore_target").preset(folder)}}
}

func undelete(_ context.Context, o *order) (report, error) {
	target := typedPlace(o.get("target"))
	if !filepath.IsAbs(target) {
		return refuseField("restore_target", say("restore_relative"))
	}
	return o.runFor(concern{Text: say("restore_done")}, "find", "--deleted", "--target="+target)
}
