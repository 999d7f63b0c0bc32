package news

import (
	"slices"

	"holdfast/ledger"
)

// NewsIgnoreFile says that a backup has found a new, changed or removed ignore file. Only its own machine knows that.
const NewsIgnoreFile NewsKind = "ignore_file"

// ofIgnoreFiles lists those news, the newest first.
func (feed *Feed) ofIgnoreFiles() (all []News) {
	for _, c := range slices.Backward(IgnoreBookIn(feed.Home.VaultDir(feed.Profile.Name)).Changes()) {
		all = append(all, News{ID: "ignore/" + c.ID, Kind: NewsIgnoreFile, Time: ledger.Time(c.Time), Charter: feed.Charter(), Text: c.String()})
	}
	return all
}

// withLocal merges news of this machine into those of Chronicle.News, and keeps the order of each list.
func withLocal(all, local []News) []News {
	at := 0
	for _, n := range local {
		for at < len(all) && all[at].goesBefore(n) {
			at++
		}
		all = slices.Insert(all, at, n)
		at++
	}
	return all
}

func (n News) goesBefore(closed News) bool { return n.Open || n.Time.After(closed.Time) }
