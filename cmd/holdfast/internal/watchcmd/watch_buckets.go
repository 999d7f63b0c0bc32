package watchcmd

import (
	"fmt"
	"time"

	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/internal/vault/bucketview"
	"holdfast/ledger"
	"holdfast/vault/news"
)

// newsBuckets is the kind of news for the alarms of buckets. Only watch forwards them; status lists the alarm itself.
const newsBuckets news.NewsKind = "buckets_alarm"

// bucketNews has each alarm once a day.
func bucketNews(b *bucketview.State, ch ledger.Charter) []news.News {
	text, next := statustext.BucketAlarm(b)
	if text == "" {
		return nil
	}
	return []news.News{{
		Kind: newsBuckets, ID: fmt.Sprintf("%s/%s/%s", newsBuckets, b.Alarm(), b.Asked.UTC().Format(time.DateOnly)),
		Time: b.Asked, Who: b.Writer, Charter: ch, Open: true, Text: text + "; next: " + next,
	}}
}
