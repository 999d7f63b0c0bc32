//go:build slow

package years

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// This file holds one merchant's mistake in a bucket of several.

// The merchant, and the one whose number begins with his.
const careless, neighbour = "12/", "120/"

// putInShop stores an object. Its file's name is unique in the bucket.
func (w *world) putInShop(merchant, name, content string) {
	w.old += len(content)
	w.putInBucket(shops, merchant+strings.TrimSuffix(merchant, "/")+"-"+name, content)
}

// emptyPrefix harms too little of the bucket for an alarm. The merchant notices it himself, some days later.
func emptyPrefix(w *world, _ *episode) {
	w.s3(http.MethodPut, shops, "")
	w.s3(http.MethodPut, shops+"?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	if len(w.buckets[shops]) == 0 { // to overwrite them all would be a sudden loss
		for i := range 12 {
			w.putInShop([]string{careless, neighbour, "7/"}[i%3], fmt.Sprint("item-", i), w.noise(small))
		}
	}
	to, vault := w.now().Add(time.Minute), w.vault
	w.ahead.Add(int64(2 * time.Minute))
	had, unsure, versions := maps.Clone(w.buckets[shops]), maps.Clone(w.unsure), w.versionsOf(careless)
	for _, key := range slices.Sorted(maps.Keys(had)) {
		if strings.HasPrefix(key, careless) {
			w.deleteInBucket(shops, key)
		}
	}
	w.putInShop(careless, "stray", w.noise(small))
	w.putInShop(neighbour, "item-1", w.noise(small))
	w.deleteInBucket(shops, neighbour+"120-item-4")
	var bringBack func()
	bringBack = func() {
		if w.vault != vault { // the manual says that a rewind reaches back only to a move
			return
		}
		if !w.rewindBesideWrites(to) {
			w.plans(2, "rewind the prefix", bringBack)
			return
		}
		takeBack(w.buckets[shops], had, careless)
		takeBack(w.unsure, unsure, shops+"/"+careless)
		w.readAtGateway(shops)
		if now := w.versionsOf(careless); now != versions {
			w.fail(exact, "the prefix has the versions %s, and had %s", now, versions)
		}
	}
	w.plans(w.delay(careless), "rewind the prefix", bringBack)
}

// takeBack gives the keys below a prefix their earlier values.
func takeBack[V any](now, then map[string]V, prefix string) {
	maps.DeleteFunc(now, func(key string, _ V) bool { return strings.HasPrefix(key, prefix) })
	for key, value := range then {
		if strings.HasPrefix(key, prefix) {
			now[key] = value
		}
	}
}

// versionsOf returns the listing of a merchant's versions and delete markers.
func (w *world) versionsOf(merchant string) string {
	list, _ := w.s3(http.MethodGet, shops+"?versions&prefix="+merchant, "")
	return list
}

// rewindBesideWrites reports whether the rewind has succeeded. The neighbour writes for as long as it runs.
func (w *world) rewindBesideWrites(to time.Time) bool {
	const mostWrites = 100
	done := make(chan result, 1)
	go func() {
		done <- w.run(w.writer(), "bucket", "rewind", shops+"/"+careless, "--to", to.Format(time.RFC3339), "--yes")
	}()
	for i := 0; i == 0 || i < mostWrites && len(done) == 0; i++ {
		w.putInShop(neighbour, fmt.Sprint("order-", i%3), fmt.Sprint("order ", i, " of day ", w.day))
	}
	r := <-done
	if r.code != 0 && w.isCalm() {
		w.fail(quiet, "the rewind of a prefix fails on a quiet day: %s", r)
	}
	return r.code == 0
}
