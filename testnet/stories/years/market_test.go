//go:build slow

package years

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// This file holds a platform's bad day: a stolen key harms a third of the merchants while all go on working.

const merchants, wares = 9, 5

// ware returns the key of a merchant's object. Its file's name is unique in the bucket.
func ware(merchant, number int) string { return fmt.Sprintf("%d/%[1]d-ware-%d", merchant, number) }

// fillMarket stores the objects that the merchants lack.
func (w *world) fillMarket() {
	w.s3(http.MethodPut, market, "")
	for i := range merchants * wares {
		if key := ware(i/wares, i%wares); w.buckets[market][key] == "" {
			w.putInBucket(market, key, w.noise(small))
		}
	}
}

// raid is what the model knows of the harm. The engineer knows none of it.
type raid struct {
	vault     string
	key       string   // the ID of the stolen one
	before    contents // of the harmed objects; empty for one that the thief has added
	conflicts []string // the harmed objects that a merchant has written since
}

// harmMerchants steals a key that has also done honest work, so that the key alone does not describe the harm.
func harmMerchants(w *world, e *episode) {
	r := &raid{vault: w.vault, key: fmt.Sprint("UPLOADEROFDAY", w.day), before: contents{}}
	w.write(w.path("secret"), accessSecret)
	w.changeKeys("add", strings.ToLower(r.key), "--id", r.key, "--secret-file", w.path("secret"))
	w.fillMarket()
	w.setClock(time.Hour + 5*time.Minute)
	w.withKey(r.key, func() { w.putInBucket(market, ware(1, 0), w.noise(small)) })
	w.setClock(time.Hour + 25*time.Minute)
	for merchant := range merchants {
		if merchant%3 == 0 {
			w.withKey(r.key, func() { w.harmMerchant(r, merchant) })
		}
		w.putInBucket(market, ware(merchant, wares+w.day), w.noise(small))
	}
	w.expectOfWriter(e, "bucket_loss")
	w.plans(1, "the merchants work", func() {
		w.putInBucket(market, ware(2, 1), w.noise(small))
		w.deleteInBucket(market, ware(4, 1))
		if w.putInBucket(market, ware(3, 1), w.noise(small)) {
			r.conflicts = append(r.conflicts, ware(3, 1))
		}
	})
	w.raid = r
	e.undone = func() string {
		if w.raid != nil {
			return "the harm to the merchants is not undone"
		}
		return ""
	}
}

// harmMerchant deletes all of his objects but one, overwrites that, and adds a demand for ransom.
func (w *world) harmMerchant(r *raid, merchant int) {
	for number := range wares + 1 {
		key := ware(merchant, number)
		r.before[key] = w.buckets[market][key]
		if number < wares-1 {
			w.deleteInBucket(market, key)
		} else {
			w.putInBucket(market, key, w.noise(small))
		}
	}
}

// changeMessage has the fields that the engineer reads in the output of history and of a rewind.
type changeMessage struct {
	Type                  string `json:"message_type"`
	AccessKey             string `json:"access_key_id"`
	Key, Change, Conflict string
	Time                  time.Time
}

// changesIn returns the messages of one type.
func changesIn(r result, messageType string) (all []changeMessage) {
	for line := range strings.Lines(r.out) {
		if m := (changeMessage{}); json.Unmarshal([]byte(line), &m) == nil && m.Type == messageType {
			all = append(all, m)
		}
	}
	return all
}

// findHarm returns the key that has destroyed most of late, and the time of its first deletion.
func (w *world) findHarm() (key string, since time.Time) {
	history := []string{"history", "--bucket", market, "--since", "7d", "--json"}
	key = changesIn(w.do(w.writer(), append(history, "--by", "key")...), "bucket_change_sum")[0].AccessKey
	since = w.now()
	for _, c := range changesIn(w.do(w.writer(), append(history, "--key", key)...), "bucket_change") {
		if c.Change == "deleted" && c.Time.Before(since) {
			since = c.Time
		}
	}
	return key, since
}

// answerRaid is the engineer's answer to an alarm about the market. What the merchants have deleted themselves is intended.
func (w *world) answerRaid(message, []string) {
	if r := w.raid; r != nil && r.vault == w.vault { // the manual says that the history of changes begins anew with a move
		w.undoHarm(r)
	}
	w.raid = nil
	w.run(w.writer(), "loss", "accept", "--bucket", market)
}

func (w *world) undoHarm(r *raid) {
	key, since := w.findHarm()
	if key != r.key {
		w.fail(told, "history blames the key %s, but %s was stolen", key, r.key)
	}
	w.changeKeys("remove", strings.ToLower(key)) // a new machine does not have it
	undone := w.do(w.writer(), "bucket", "rewind", market, "--since", since.Format(time.RFC3339), "--key", key, "--yes", "--json")
	var listed []string
	for _, c := range changesIn(undone, "bucket_rewind_key") {
		if c.Conflict != "" {
			listed = append(listed, c.Key)
		}
	}
	if !slices.Equal(listed, r.conflicts) {
		w.fail(exact, "the rewind lists the conflicts %q, and the model has %q", listed, r.conflicts)
	}
	maps.DeleteFunc(r.before, func(key, _ string) bool { return slices.Contains(r.conflicts, key) })
	maps.Copy(w.buckets[market], r.before)
	maps.DeleteFunc(w.buckets[market], func(_, content string) bool { return content == "" })
	w.readAtGateway(market)
}
