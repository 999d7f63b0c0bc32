package gateway

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/buckets/bucketview"
)

// This file holds what a gateway of a pair does beside its store: it turns clients away, and tells of each change of writer.

const (
	// standbyHeader is set by /readyz at a standby that follows a writer.
	standbyHeader = "X-Holdfast-Standby"
	changeStands  = 24 * time.Hour
	// keysWrongAfter leaves time to copy a changed key file, and for the writer's next commit.
	keysWrongAfter = 3 * time.Minute
)

// forClients is the store behind the doors.
type forClients struct{ *bucketvault.Store }

func (s forClients) View(ctx context.Context, read func(table.View) error) error {
	return s.ViewForClient(ctx, read)
}

// turnAway answers in place of a door unless this gateway may serve, and reports whether it has.
func (g *Gateway) turnAway(w http.ResponseWriter, r *http.Request) bool {
	if s := g.Store(); !g.cfg.Standby || s != nil && !s.Defers() || r.URL.Path == "/_livez" {
		return false
	}
	w.Header().Set("Content-Type", "application/xml")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Connection", "close") // so that the next attempt can reach the writer
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = io.WriteString(w, "<Error><Code>ServiceUnavailable</Code><Message>This gateway is not the writer now.</Message></Error>")
	return true
}

// withoutRepeats passes on the same warning once an hour. A standby syncs twice a second, and each sync may warn.
func withoutRepeats(warn func(string)) func(string) {
	said, _ := lru.New[string, time.Time](64) // only a size below 1 is refused
	return func(text string) {
		if last, _ := said.Get(text); time.Since(last) >= time.Hour {
			said.Add(text, time.Now())
			warn(text)
		}
	}
}

// checkChanges reports the changes of writer for a day. The key is the time, so one that is not told yet outlives a restart.
func (g *Gateway) checkChanges(changes []tablestore.Change) {
	now := g.now()
	all := slices.DeleteFunc(g.board.look(now).Concerns, func(c concern.Concern) bool { return c.Kind != bucketview.GatewayChanged })
	for _, c := range changes {
		key := strconv.FormatInt(c.Time.UnixMilli(), 10)
		if !slices.ContainsFunc(all, func(known concern.Concern) bool { return known.Key == key }) {
			all = append(all, concern.Concern{
				Kind: bucketview.GatewayChanged, Key: key, Severity: concern.Note,
				Subject: fmt.Sprintf("the gateway on %s has taken over the buckets at %s, because the one on %s was gone without a clean stop",
					c.To, typed.FormatTime(c.Time), c.From),
			}.With(remedy.Stepf("find out why, and see that both gateways run"),
				remedy.Stepf("revoke the pair: %v", remedy.Command{"vault", "device", "revoke", "DEVICE", "--phrase-file", "KIT"}).When("if the new writer is not yours")))
		}
	}
	g.report(bucketview.GatewayChanged, slices.DeleteFunc(all, func(c concern.Concern) bool {
		millis, _ := strconv.ParseInt(c.Key, 10, 64) // a damaged key lapses at once
		return now.Sub(time.UnixMilli(millis)) > changeStands
	})...)
}

// checkKeys reports access keys that are missing, or are not the writer's. The alarm outlasts a takeover, until the keys change.
func (g *Gateway) checkKeys(s Status, past *spells) {
	if !g.cfg.Standby || g.accessKeys == nil {
		return
	}
	if set := g.accessKeys(); set != past.keys {
		if sum := set.Sum(); sum != past.keysSum {
			past.keysSum, past.keysWrong = sum, time.Time{}
		}
		past.keys = set
	}
	if store := g.Store(); store != nil {
		store.SetKeys(past.keysSum)
	}
	one := concern.Concern{
		Kind: bucketview.GatewayKeys, Severity: concern.Warning,
		Subject: "the gateways of the pair have different access keys, so a takeover changes what clients may do",
	}.With(remedy.Stepf("give both machines the newest key file; %v shows the keys of each", remedy.Command{"s3", "key", "list"}))
	none := len(past.keys.All()) == 0
	if none {
		one.Subject = "this gateway of the pair has no access keys, or cannot read them, so it refuses every client when it writes"
	}
	switch {
	case s.Standby && !s.OtherKeys && !none:
	case !past.keysWrong.IsZero() && g.now().Sub(past.keysWrong) >= keysWrongAfter:
		g.report(bucketview.GatewayKeys, one)
		return
	case s.Standby || none:
		past.keysWrong = cmp.Or(past.keysWrong, g.now())
		return
	}
	past.keysWrong = time.Time{}
	g.report(bucketview.GatewayKeys)
}

// leaveToWriter drops the concerns that only the writer can judge, and does not tell that they have ended.
func (g *Gateway) leaveToWriter() {
	dropped := g.board.keepOnly(bucketview.GatewayChanged, bucketview.GatewayKeys,
		bucketview.GatewayLost, bucketview.GatewayUnwritable, bucketview.GatewayReplaced, lossalarm.LogSilent)
	g.saving.Lock()
	dropped = dropped || !g.unheld.IsZero()
	g.saving.Unlock()
	if dropped {
		g.noteUnheld(false)
	}
}
