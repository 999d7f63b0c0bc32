package succession

import (
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
)

// This file holds how absence is counted. The counts are sums of short intervals that this node has watched, and never
// differences of dates. So neither a jump of its clock nor its own downtime makes another member absent.

// Parts of a vault's absent-after.
const (
	servePart = 4  // a former member serves so long before it votes again
	lapsePart = 10 // a server that is silent for so long has not merely been restarted
)

// presence is what this node has seen of one server in one vault. A member that answers has none.
type presence struct {
	Operator  ident.PublicKey `cbor:"operator"`
	Certified ident.PublicKey `cbor:"cert"`
	Votes     bool            `cbor:"votes,omitempty"`   // it is a member; else a candidate that was one
	Missing   bool            `cbor:"missing,omitempty"` // at the last sample
	Silent    time.Duration   `cbor:"silent,omitempty"`
	Served    time.Duration   `cbor:"served,omitempty"`
	Due       int64           `cbor:"due,omitempty"` // ms: when it had been silent, or had served, long enough; 0 before
}

// sample is one look at a vault's servers.
type sample struct {
	at      time.Time
	counts  time.Duration // the time since the last one, if a quorum answered both; else 0
	answers map[ident.PublicKey]bool
}

// after returns a presence after a sample.
//
// SPEC: It counts the time between two samples only if a quorum answered both, and the member neither.
func (p presence) after(s sample, absentAfter time.Duration) presence {
	wasMissing := p.Missing
	p.Missing = !s.answers[p.Operator]
	switch {
	case !p.Missing:
		p.Silent = 0
	case wasMissing:
		p.Silent = min(p.Silent+s.counts, absentAfter)
	}
	reached := p.Silent >= absentAfter
	if !p.Votes {
		if p.Silent >= absentAfter/lapsePart {
			p.Silent = absentAfter / lapsePart
			p.Served = 0
		}
		if !p.Missing && !wasMissing {
			p.Served = min(p.Served+s.counts, absentAfter/servePart)
		}
		reached = p.Served >= absentAfter/servePart
	}
	switch {
	case !reached:
		p.Due = 0
	case p.Due == 0:
		p.Due = ledger.Millis(s.at)
	}
	return p
}

// watched is the presences of one vault.
type watched []presence

// of returns a server's presence. It begins anew when the server, or its role, has changed.
func (w watched) of(s ledger.Server, votes bool) presence {
	i := slices.IndexFunc(w, func(p presence) bool {
		return p.Operator == s.Operator && p.Certified == s.Certified && p.Votes == votes
	})
	if i < 0 {
		return presence{Operator: s.Operator, Certified: s.Certified, Votes: votes}
	}
	return w[i]
}

// after returns the presences of a charter's members and of some candidates after a sample.
func (w watched) after(s sample, ch ledger.Charter, candidates []ledger.Server) (next watched) {
	for _, m := range ch.Members {
		if p := w.of(m.Server(), true).after(s, ch.AbsentAfter()); p.Missing {
			next = append(next, p)
		}
	}
	for _, c := range candidates {
		next = append(next, w.of(c, false).after(s, ch.AbsentAfter()))
	}
	return next
}

const (
	presencesName    = "run/absences"
	presencesVersion = 1
	presencesLimit   = 64 << 20
)

// presences holds those of all vaults. Losing the file only delays a replacement.
type presences struct {
	path string

	mu      sync.Mutex
	vaults  map[ident.CID]watched
	times   map[ident.CID]sampleTimes // not saved
	unsaved bool
}

// sampleTimes says when a vault was last sampled with a quorum, and when all its members were last asked to sign.
type sampleTimes struct{ contact, signed time.Time }

type storedPresences struct {
	V      uint64        `cbor:"v"`
	Vaults []storedVault `cbor:"vaults,omitempty"`
}

type storedVault struct {
	Vault   ident.CID  `cbor:"vault"`
	Servers []presence `cbor:"servers"`
}

func loadPresences(dir string, log *slog.Logger) *presences {
	all := &presences{path: filepath.Join(dir, presencesName), vaults: map[ident.CID]watched{}, times: map[ident.CID]sampleTimes{}}
	var stored storedPresences
	p, err := nodeconfig.ReadOptional(all.path, presencesLimit)
	if err == nil && p != nil {
		err = wire.DecodeVersion(p, presencesVersion, &stored)
	}
	if err != nil {
		log.Warn("the absences of other members cannot be read, and are counted anew", "file", all.path, "error", err)
		return all
	}
	for _, v := range stored.Vaults {
		all.vaults[v.Vault] = v.Servers
	}
	return all
}

func (all *presences) get(vault ident.CID) (watched, sampleTimes) {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.vaults[vault], all.times[vault]
}

func (all *presences) set(vault ident.CID, w watched, t sampleTimes) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.unsaved = all.unsaved || !slices.Equal(all.vaults[vault], w)
	all.vaults[vault] = w
	all.times[vault] = t
}

// keepOnly forgets the vaults in which this node observes nothing any more.
func (all *presences) keepOnly(observes func(ident.CID) bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for vault, w := range all.vaults {
		if !observes(vault) {
			all.unsaved = all.unsaved || len(w) > 0
			delete(all.vaults, vault)
			delete(all.times, vault)
		}
	}
}

// save writes the file if a count has changed.
func (all *presences) save() error {
	all.mu.Lock()
	defer all.mu.Unlock()
	if !all.unsaved {
		return nil
	}
	stored := storedPresences{V: presencesVersion}
	for _, vault := range slices.SortedFunc(maps.Keys(all.vaults), ident.CID.Compare) {
		if w := all.vaults[vault]; len(w) > 0 {
			stored.Vaults = append(stored.Vaults, storedVault{Vault: vault, Servers: w})
		}
	}
	p, err := wire.Encode(stored)
	if err == nil {
		err = atomicfile.WriteOwned(all.path, p, 0o600)
	}
	all.unsaved = err != nil
	return err
}
