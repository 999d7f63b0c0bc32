package web

import (
	"net/http"

	"holdfast/bucket/accesskeys"
	"holdfast/ledger"
	"holdfast/snapshot/dblog"
	"holdfast/web/overview"
)

// bucketsView is the view model of pages/buckets.html.
type bucketsView struct {
	answer[overview.Stored]
	Cause, KeysUnread string
	Keys              []keyView
	NoGateway         concern
	OnlyReads         bool   // this machine can change no bucket
	URL               string // of the vault
}

// MayRewind reports whether the page offers to rewind a bucket.
func (view bucketsView) MayRewind(name string) bool { return !view.OnlyReads && mayRewind(name) }

// mayRewind is false for the bucket of a database's log.
func mayRewind(name string) bool {
	_, isLog := dblog.DatabaseOf(name)
	return !isLog
}

// keyView has no secret.
type keyView struct {
	Name, ID string
	Rights   []phrase
}

func (s *Server) showBuckets(w http.ResponseWriter, r *http.Request, v *vaultState) {
	v.stored.renewFor(r)
	q := question[overview.Stored]{every: renewal(v.stored.peek().Err), work: v.Stored}
	view := bucketsView{answer: v.stored.ask(s, q, patience).current(), URL: v.url, NoGateway: s.noGateway(v)}
	view.OnlyReads = s.rightsIn(v) == ledger.Read
	var err error
	view.Keys, err = s.keysOf(v)
	view.Cause, view.KeysUnread = causeOf(view.Err), causeOf(err)
	p := vaultPage(v, "buckets", "buckets", view)
	p.Live, p.Age = liveQuick*2, view.age(v.url, s.now())
	s.render(w, r, p)
}

func (s *Server) keysOf(v *vaultState) (all []keyView, _ error) {
	set, err := accesskeys.Load(s.cfg.Home.AccessKeyFile(v.name))
	if err != nil {
		return nil, err
	}
	for _, k := range set.All() {
		view := keyView{Name: k.Name, ID: k.ID}
		for _, r := range k.Rights {
			view.Rights = append(view.Rights, rightText(r))
		}
		if k.CreateBuckets {
			view.Rights = append(view.Rights, say("key_creates"))
		}
		all = append(all, view)
	}
	return all, nil
}

// keyLevel is one of the choices for a new key.
type keyLevel struct {
	name    string
	actions accesskeys.Actions
}

func keyLevels() []keyLevel {
	return []keyLevel{{"read", accesskeys.Read | accesskeys.List}, {"write", accesskeys.All &^ accesskeys.Admin}, {"all", accesskeys.All}}
}

func rightText(r accesskeys.Right) phrase {
	what, where := say("as_is", "text", r.Actions.String()), say("key_all_buckets")
	for _, l := range keyLevels() {
		if l.actions == r.Actions {
			what = say("key_" + l.name)
		}
	}
	if r.Prefix != "" {
		where = say("as_is", "text", r.Bucket+"/"+r.Prefix)
	} else if r.Bucket != "" {
		where = say("as_is", "text", r.Bucket)
	}
	return say("key_right", "what", what, "where", where)
}
