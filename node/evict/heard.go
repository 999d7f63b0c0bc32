package evict

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/p2p/notice/eviction"
)

// This file holds what a member has heard of other nodes' evictions. Only warnings depend on it.

const (
	heardName = "run/evictions-heard"
	// heardFor is how long a notice counts unless its node repeats it. A withdrawal is repeated for as long.
	heardFor = 30 * 24 * time.Hour
	// nodesOfOperator limits the notices that one operator can leave for one vault.
	nodesOfOperator = 16
)

// Report is one node's notice for one vault.
type Report struct {
	Vault    ident.CID       `json:"vault"`
	Node     ident.PublicKey `json:"node"`
	Operator ident.PublicKey `json:"operator"`
	Name     string          `json:"name"` // of the operator
	Notice   eviction.Notice `json:"notice"`
	Heard    time.Time       `json:"heard"`
}

// Heard keeps the other nodes' reports. It is safe for concurrent use.
type Heard struct {
	file atomicfile.JSONFile

	mu      sync.Mutex
	reports map[ident.CID][]Report
	unsaved bool
}

// OpenHeard reads the reports in a node's folder. Those that are lost are repeated within a day.
func OpenHeard(dir string) *Heard {
	h := &Heard{file: atomicfile.JSONFile{Path: filepath.Join(dir, heardName), Limit: fileLimit}, reports: map[ident.CID][]Report{}}
	list, _ := atomicfile.LoadJSON[[]Report](h.file)
	for _, r := range list {
		h.reports[r.Vault] = append(h.reports[r.Vault], r)
	}
	return h
}

// Note replaces a node's report for a vault. One without a notice withdraws it.
func (h *Heard) Note(r Report) {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := slices.DeleteFunc(h.reports[r.Vault], func(old Report) bool { return old.Node == r.Node })
	ofOperator := 0
	for _, other := range list {
		if other.Operator == r.Operator {
			ofOperator++
		}
	}
	if r.Notice.Given() && ofOperator < nodesOfOperator {
		list = append(list, r)
	}
	h.reports[r.Vault], h.unsaved = list, true
}

// Of returns the reports for a vault.
func (h *Heard) Of(vault ident.CID) []Report {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.reports[vault])
}

// All returns the reports by vault and operator.
func (h *Heard) All() []Report {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := slices.Concat(slices.Collect(maps.Values(h.reports))...)
	slices.SortFunc(all, func(a, b Report) int {
		return cmp.Or(a.Vault.Compare(b.Vault), a.Operator.Compare(b.Operator), a.Node.Compare(b.Node))
	})
	return all
}

// Save forgets the reports that were not repeated, and writes the others if any has changed.
func (h *Heard) Save(now time.Time) error {
	h.mu.Lock()
	changed := h.unsaved
	for vault, list := range h.reports {
		kept := slices.DeleteFunc(list, func(r Report) bool { return now.Sub(r.Heard) > heardFor })
		h.reports[vault], changed = kept, changed || len(kept) < len(list)
	}
	maps.DeleteFunc(h.reports, func(_ ident.CID, list []Report) bool { return len(list) == 0 })
	h.unsaved = false
	h.mu.Unlock()
	if !changed {
		return nil
	}
	return atomicfile.SaveJSON(h.file, h.All())
}
