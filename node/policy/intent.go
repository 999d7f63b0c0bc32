package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// This file holds what an operator can tell a node to be, besides serving: draining, or
// away for a while. It stands in the node's folder, so that a restart changes nothing,
// and a node that does not run can be told as well.

// What keeps an absence from being announced.
var (
	ErrAway   = errkind.New(errkind.Invalid, "this absence cannot be announced")
	ErrReason = errkind.New(errkind.Invalid, "this reason cannot be announced")
)

const (
	intentName  = "run/state"
	intentLimit = 1 << 20 // holds every vault that a node can have
)

// Intent is the operator's word. The zero value is a node that serves.
type Intent struct {
	Draining time.Time `json:"draining,omitzero"` // since when
	Without  []string  `json:"without,omitempty"` // vaults that the drain leaves out, sorted
	Away     Absence   `json:"away,omitzero"`
	DownTo   DownTo    `json:"down_to,omitzero"`
}

// DownTo is the order for a partial drain.
type DownTo struct {
	Since time.Time `json:"since"`
	Size  int64     `json:"size"` // bytes that the node is to keep
}

// LeavesOut reports whether the operator gives up what the node holds of a vault.
func (i Intent) LeavesOut(vault ident.CID) bool {
	_, found := slices.BinarySearch(i.Without, vault.String())
	return found
}

// Absence is a time in which the node may be down.
type Absence struct {
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until"`
	Reason string    `json:"reason,omitempty"`
}

// Announced is what other nodes are told at a time. An absence goes before draining: a
// node that is down can give nothing away.
func (i Intent) Announced(now time.Time) (p2p.State, time.Time) {
	switch {
	case i.Away.Until.After(now):
		return p2p.Away, i.Away.Until
	case !i.Draining.IsZero():
		return p2p.Draining, time.Time{}
	}
	return p2p.Serving, time.Time{}
}

// readIntent reads the operator's word. A file that is not there says nothing.
func readIntent(path string) (Intent, error) {
	var i Intent
	text, err := nodeconfig.ReadOptional(path, intentLimit)
	if err != nil || text == nil {
		return i, err
	}
	if err := json.Unmarshal(text, &i); err != nil {
		return Intent{}, fmt.Errorf("read %s: %w", path, err)
	}
	return i, nil
}

// Pause announces that the node in dir will be down until a time, at most p2p.MaxAway
// ahead, so that nobody repairs what it holds meanwhile and nothing new goes to it. The
// node itself goes on as long as it runs.
func Pause(dir string, until time.Time, reason string, now time.Time) error {
	switch left := until.Sub(now); {
	case left <= 0:
		return fmt.Errorf("%w: %s is in the past", ErrAway, until.Format(time.RFC3339))
	case left > p2p.MaxAway:
		return fmt.Errorf("%w: it may be at most %d days; drain the node for a longer absence", ErrAway, int(p2p.MaxAway.Hours()/24))
	case len(reason) > ledger.MaxReason || !identity.Printable(reason):
		return fmt.Errorf("%w: it must be one line of at most %d bytes", ErrReason, ledger.MaxReason)
	}
	return changeIntent(dir, func(i *Intent) { i.Away = Absence{Since: now.UTC(), Until: until.UTC(), Reason: reason} })
}

// Resume takes an announced absence back.
func Resume(dir string) error {
	return changeIntent(dir, func(i *Intent) { i.Away = Absence{} })
}

// Drain has the node in dir give away all that it holds, and take nothing new.
// The drain waits no more for the vaults in without, until it is cancelled.
func Drain(dir string, now time.Time, without ...ident.CID) error {
	return changeIntent(dir, func(i *Intent) {
		if i.Draining.IsZero() {
			i.Draining = now.UTC()
		}
		i.DownTo = DownTo{}
		for _, vault := range without {
			i.Without = append(i.Without, vault.String())
		}
		slices.Sort(i.Without)
		i.Without = slices.Compact(i.Without)
	})
}

// DrainDownTo has the node in dir hand shards over until it keeps size bytes. It has no effect during a full drain.
func DrainDownTo(dir string, size int64, now time.Time) error {
	return changeIntent(dir, func(i *Intent) {
		if i.Draining.IsZero() {
			i.DownTo = DownTo{Since: now.UTC(), Size: size}
		}
	})
}

// CancelDrain takes Drain and DrainDownTo back: the node serves again, with what it still has.
func CancelDrain(dir string) error {
	return changeIntent(dir, func(i *Intent) { i.Draining, i.Without, i.DownTo = time.Time{}, nil, DownTo{} })
}

func changeIntent(dir string, change func(i *Intent)) error {
	if _, err := nodeconfig.ReadConfig(dir); err != nil {
		return err
	}
	path := filepath.Join(dir, intentName)
	i, err := readIntent(path)
	if err != nil {
		return fmt.Errorf("change the node's state: %w", err)
	}
	change(&i)
	text, err := json.Marshal(i)
	if len(text) >= intentLimit {
		err = errors.New("too many vaults are left out")
	}
	if err == nil {
		err = atomicfile.WriteOwned(path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("change the node's state: %w", err)
	}
	return nil
}
