package backupwatch

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/p2p/network"
	"holdfast/placement/margin"
)

// This file holds how a node that is no member of a participant's vault shows what the members see. It raises no alarm
// by that.

const longestNames = 1 << 10 // bytes; a member names only the first few

// Judgement is what a member tells another operator's node about one participant. It has the fields of the protocol's message.
type Judgement struct {
	Participant ident.PublicKey
	State       string
	Last        int64 // ms, of the newest backup
	Every       int64 // ms, the usual interval

	Vault     ident.CID // with the newest backup
	Level     string    // of that vault's margin; empty if it is not known
	StopAfter uint16    // losses
	GoneAfter uint16
	Missing   string
}

// isJudgement reports whether a member has found that state in its own ledger.
func (s State) isJudgement() bool { return s == OnTime || s == Missed || s == Silent }

// HasElsewhere reports whether some participant is left to other nodes. A nil report has none.
func (r *Report) HasElsewhere() bool { return r != nil && len(r.in(Elsewhere)) > 0 }

// Lend returns what this node has judged itself. A nil report has nothing.
func (r *Report) Lend(l *network.List) (all []Judgement) {
	if r == nil {
		return nil
	}
	for _, listed := range l.Participants() {
		i := slices.IndexFunc(r.Participants, func(p Participant) bool { return p.Fingerprint == listed.Fingerprint() })
		if i < 0 || !r.Participants[i].State.isJudgement() {
			continue
		}
		b := r.Participants[i].lent()
		b.Participant = listed.Key
		all = append(all, b)
	}
	return all
}

func (p Participant) lent() Judgement {
	b := Judgement{State: string(p.State), Last: ledger.Millis(p.LastBackup), Every: int64(p.Every * 1000)}
	if len(p.Vaults) == 0 {
		return b
	}
	v := p.Vaults[0]
	b.Vault, _ = ident.ParseCID(v.ID) // without it, only the state is shown
	if m := v.Margin; m != nil {
		b.Level, b.Missing = string(m.Level), m.Missing
		b.StopAfter, b.GoneAfter = uint16(m.BackupsStopAfter), uint16(m.DataGoneAfter)
	}
	return b
}

// Borrow fills in the participants that are Elsewhere from what other nodes have lent, by fingerprint.
//
// SPEC: It shows the answer with the median time, and of two the earlier.
func (r *Report) Borrow(said map[string][]Judgement) {
	for i, p := range r.Participants {
		answers := slices.DeleteFunc(slices.Clone(said[p.Fingerprint]), func(b Judgement) bool { return !State(b.State).isJudgement() })
		if p.State != Elsewhere || len(answers) == 0 {
			continue
		}
		slices.SortFunc(answers, func(a, b Judgement) int { return cmp.Compare(a.Last, b.Last) })
		r.Participants[i] = p.judgedBy(answers[(len(answers)-1)/2], r.Time)
	}
}

func (p Participant) judgedBy(b Judgement, now time.Time) Participant {
	p.State, p.ByOthers = State(b.State), true
	p.LastBackup = ledger.Time(min(max(b.Last, 0), ledger.Millis(now))).UTC()
	p.Every = float64(max(b.Every, 0)) / 1000
	if !b.Vault.Defined() {
		return p
	}
	newest := Vault{ID: b.Vault.String()}
	if i := slices.IndexFunc(p.Vaults, func(v Vault) bool { return v.ID == newest.ID }); i >= 0 { // this node holds shards of it
		newest = p.Vaults[i]
		p.Vaults = slices.Delete(slices.Clone(p.Vaults), i, i+1)
	}
	newest.Known, newest.LastBackup = true, p.LastBackup
	if level := margin.Level(b.Level); level == margin.Whole || level.NeedsPerson() {
		newest.Margin = &margin.Report{Margin: margin.Margin{BackupsStopAfter: int(b.StopAfter), DataGoneAfter: int(b.GoneAfter)}, Level: level}
		newest.Margin.Missing = visible.Text(b.Missing[:min(len(b.Missing), longestNames)])
	}
	p.Vaults = markOlder(append([]Vault{newest}, p.Vaults...))
	return p
}
