package lossalarm

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/snapshot/loss"
	"holdfast/vault"
	"holdfast/vault/news"
)

// LossUndone is the kind of the news of a loss whose items are back.
const LossUndone news.NewsKind = "loss_undone"

// Returns lists the recent losses of backups and of a book's buckets whose items are back. Each tells of both events.
func Returns(ctx context.Context, s *vault.Session, book loss.Book) (all []news.News, err error) {
	add := func(key, what, state string, kept bool, back int64) {
		at := time.UnixMilli(back)
		text := what + "; all of it is back, so the alarm has ended"
		if kept {
			text += fmt.Sprintf("; %s is kept until %s", state, typed.FormatTime(at.Add(loss.KeptAfterReturn)))
		}
		all = append(all, news.News{ID: string(LossUndone) + "/" + key, Kind: LossUndone, Time: at, Charter: s.Replica.Charter(), Text: text})
	}
	backups, err := s.Catalog.ReturnedLosses(ctx)
	for _, l := range backups {
		place := visible.Text(cmp.Or(string(l.Path), "the backup") + " on " + l.Newest.Info.Host)
		add(fmt.Sprintf("%.16s/%s", l.Before, l.ID()), happened(place, "file", l.Change), fmt.Sprintf("snapshot %.8s from before that", l.Last.ID()), l.Kept, l.Back)
	}
	for _, l := range book.Returned {
		add(l.Key(), HappenedIn(l), "its state of "+typed.FormatTime(time.UnixMilli(l.Since)), l.Kept, l.Back)
	}
	return all, err
}
