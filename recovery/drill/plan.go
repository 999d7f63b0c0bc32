package drill

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// MaxSample is the largest sample: it is held in memory.
const MaxSample = 10_000

// Plan says what a drill does.
type Plan struct {
	Filter  catalog.Filter // chooses among the newest snapshots of all sources
	Sample  int            // files, at least one of each source; 0 for all
	Scratch string         // the files are restored into a new folder in it; empty discards them

	// Command, if set, checks the folder with the restored files. It needs Scratch.
	Command func(ctx context.Context, dir string) error
	// Check is the text of Command, and tells it from other commands.
	Check string
	// FormerCheck, if set, is the Check under which a log that names no folder has the same command.
	FormerCheck string
	// Guardians, if set, gives the key in place of this machine's profile.
	Guardians *devices.Recovery
	// Copy, if set, opens an off-site copy in the place of the vault's nodes. CopyName tells it from other copies.
	Copy     func(context.Context, local.Home, local.Profile, local.Options) (*replica.Replica, error)
	CopyName string

	// Every, if above 0, schedules the drill: it runs only if it is due.
	Every time.Duration
}

const scopeContext = "holdfast 2026-12 scope of a drill v1"

// Kind is what a device's report says of the plan. Filter and command are hashed with the device's secret key,
// so that members cannot guess them. A relative path counts with the current folder, which decides what it chooses.
func (p Plan) Kind(device ident.PrivateKey) ledger.DrillKind {
	p.Filter.Paths = slices.Clone(p.Filter.Paths)
	for i, typed := range p.Filter.Paths {
		if abs, err := snapshot.AbsolutePaths([]string{typed}); err == nil && !path.IsAbs(typed) && !filepath.IsAbs(typed) {
			p.Filter.Paths[i] = abs[0]
		}
	}
	return p.kindAsTyped(device)
}

// formerKind is the Kind under which a log that names no folder has the plan.
func (p Plan) formerKind(device ident.PrivateKey) ledger.DrillKind {
	p.Check = cmp.Or(p.FormerCheck, p.Check)
	return p.kindAsTyped(device)
}

func (p Plan) kindAsTyped(device ident.PrivateKey) ledger.DrillKind {
	k := ledger.DrillKind{Sample: int64(p.Sample), Scratch: p.Scratch != "", Command: p.Command != nil, Guardians: p.Guardians != nil}
	if f := p.Filter; len(f.Devices)+len(f.Hosts)+len(f.Paths)+len(f.Tags) > 0 {
		k.Scope = opaque(device, fmt.Sprintf("%q%q%q%q", sorted(f.Devices), sorted(f.Hosts), sorted(f.Paths), sorted(f.Tags)))
	}
	if p.Copy != nil { // a scope of its own, so that it ends no alarm of a drill from the nodes, and the reverse
		k.Scope = opaque(device, fmt.Sprintf("copy %q %d", p.CopyName, k.Scope))
	}
	if k.Command {
		k.Check = opaque(device, "command "+p.Check)
	}
	return k
}

// opaque returns a number above 0 for a text, small enough to be exact in JSON.
func opaque(device ident.PrivateKey, text string) int64 {
	seed := device.Seed()
	var sum [8]byte
	blake3.DeriveKey(scopeContext, append(seed[:], text...), sum[:])
	return int64(binary.BigEndian.Uint64(sum[:])>>12) + 1
}

func sorted(values []string) []string { return slices.Sorted(slices.Values(values)) }
