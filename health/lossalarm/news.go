package lossalarm

import (
	"fmt"
	"strings"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/snapshot/loss"
)

// OfNews returns notes of the kinds FolderGone and PrefixGone. They need no answer.
func OfNews(news []loss.News) (all []concern.Concern) {
	for _, n := range news {
		c := concern.Concern{Kind: FolderGone, Key: fmt.Sprintf("%s/%d", visible.Text(n.Place), n.Since), Severity: concern.Note, Daily: true}
		place, restore := n.Place, remedy.Command{"restore", fmt.Sprintf("%.8s", n.Snapshot), "--target", "DIR"}
		if n.Snapshot == "" {
			c.Kind, place = PrefixGone, "bucket "+n.Place
			restore = remedy.Command{"restore", "--bucket", visible.Text(n.Place), "--at", time.UnixMilli(loss.SecondBefore(n.Since)).Format(time.RFC3339), "--target", "DIR"}
		}
		names := strings.Join(n.Folders, ", ")
		if more := n.Count - len(n.Folders); more > 0 {
			names += fmt.Sprintf(" and %d more", more)
		}
		c.Subject = visible.Text(fmt.Sprintf("%s went from %s: %s", plural(int64(n.Count), "old folder"), place, names))
		c = c.With(remedy.Stepf("nothing, if that was intended; otherwise: %v", restore))
		all = append(all, c)
	}
	return all
}
