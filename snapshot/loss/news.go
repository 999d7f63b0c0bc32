package loss

import (
	"slices"
	"strings"

	"holdfast/internal/prose"
)

const (
	mostNews  = 50
	mostNamed = 10      // folders in one piece of news
	newsTime  = 8 * day // for which it is listed, so that a weekly check finds it
)

// News says that settled folders have gone, which were too small a part for an alarm. There is none if Count is 0.
type News struct {
	Place    string   `cbor:"place"`   // a bucket, or a path with its host; the caller sets it
	Folders  []string `cbor:"folders"` // the first few
	Count    int      `cbor:"count"`
	Since    int64    `cbor:"since"` // the time of a state that has them, in milliseconds
	Snapshot string   `cbor:"snapshot,omitempty"`
}

func (n *News) add(folder string, before Mark) {
	if n.Count == 0 {
		n.Since, n.Snapshot = before.Time, before.Snapshot
	}
	if n.Count++; n.Count <= mostNamed {
		n.Folders = append(n.Folders, prose.Cut(strings.ToValidUTF8(folder, "?"), 120))
	}
}

// AddNews adds the news of a place, if there is any, to a list. The oldest makes room.
func AddNews(all []News, place string, n News) []News {
	if n.Count == 0 {
		return all
	}
	n.Place = strings.ToValidUTF8(place, "?")
	return append(all[max(0, len(all)+1-mostNews):], n)
}

// RecentNews leaves out what is no longer news at a time, which is in milliseconds.
func RecentNews(all []News, now int64) []News {
	return slices.DeleteFunc(all, func(n News) bool { return span(n.Since, now) > newsTime })
}
