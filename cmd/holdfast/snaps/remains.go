package snaps

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/vault/catalog"
)

// Remains lets a command read an off-site copy, or the disks of dead nodes, in the place of the vault's nodes.
type Remains interface {
	AddFlags(c *cobra.Command)
	// Read calls use with what the flags name, or with nil if they name nothing.
	Read(c *cobra.Command, use func(context.Context, Found) error) error
}

// Found is the snapshots of a copy or of disks.
type Found interface {
	// Resolve finds a snapshot by its ID, or the latest one that matches.
	Resolve(ctx context.Context, ref string, f catalog.Filter) (catalog.Snapshot, error)
	// Candidates returns the snapshots that match, and the closed ones that may.
	Candidates(f catalog.Filter) []catalog.Snapshot
	// Examiner judges these snapshots.
	Examiner() catalog.Examiner
	// HasDoubt reports whether Resolve or Candidates may have missed snapshots. Remains.Read then fails at its end.
	HasDoubt() bool
	// Open opens a snapshot for reading what is at a path.
	Open(ctx context.Context, snap catalog.Snapshot, at string) catalog.Data
	// NotInside adds the next step to the error of a path that a snapshot lacks. Other errors pass unchanged.
	NotInside(ctx context.Context, err error, snap catalog.Snapshot, at string) error
}
