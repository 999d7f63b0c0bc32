package logship

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/snapshot/dblog"
)

// maxGaps is how many gaps the status has.
const maxGaps = 20

// history is what outlives a chain.
type history struct {
	LastMark time.Time    `json:",omitzero"`
	Since    time.Time    `json:",omitzero"` // of the last mark's span
	Gaps     []dblog.Span `json:",omitempty"`
	Backoff  backoff
}

func (h *history) arrived(r dblog.Record) {
	since := time.Unix(r.Since, 0)
	gap := dblog.Span{From: h.LastMark.Add(time.Second), To: since.Add(-time.Second)}
	if !h.LastMark.IsZero() && !gap.To.Before(gap.From) {
		h.Gaps = append(slices.Clone(h.Gaps[max(0, len(h.Gaps)+1-maxGaps):]), gap)
	}
	h.Since = since
	h.LastMark = time.Unix(r.First+int64(len(r.Marks))-1, 0)
}

// task is a part of the service's work. The status names the fault of the first that has one.
type task int

const (
	askingServer task = iota
	sending
	comparingClocks
	savingPlace
	makingBase
	taskCount
)

// health is what the status says of this process.
type health struct {
	product      dblog.Product
	isStandby    bool
	faults       [taskCount]string
	failingSince time.Time
}

func (h *health) fault() string { return cmp.Or(h.faults[:]...) }

func (f *follower) setFault(t task, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	h := &f.health
	h.faults[t] = ""
	if err != nil {
		h.faults[t] = err.Error()
	}
	switch {
	case h.fault() == "":
		h.failingSince = time.Time{}
	case h.failingSince.IsZero():
		h.failingSince = f.now()
	}
}

func (f *follower) setServer(s session) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.health.product = s.Server().Product
	f.health.isStandby = s.IsStandby()
}

func (f *follower) status() dblog.Status {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := dblog.Status{
		Database: f.Database, Product: f.health.product, Updated: f.now(),
		LastMark: f.history.LastMark, Gaps: f.history.Gaps,
		Standby: f.health.isStandby, Error: f.health.fault(), FailingSince: f.health.failingSince,
	}
	// The last span is the present one only once this process has sent a mark of this chain.
	if f.chain != nil && f.chain.sentEra != nil {
		s.Since = f.history.Since
	}
	return s
}

// report also saves the place.
func (f *follower) report(ctx context.Context) {
	var told dblog.Status
	var toldAt time.Time
	for pause(ctx, time.Second/4) {
		s := f.status()
		isFailing, wasFailing := s.Error != "", told.Error != "" // the text may be another at each attempt
		hasChanged := isFailing != wasFailing || s.Standby != told.Standby || !s.Since.Equal(told.Since)
		if !hasChanged && time.Since(toldAt) < heartbeat {
			continue
		}
		told = s
		toldAt = time.Now()
		f.savePlace()
		f.Report(s)
	}
}
