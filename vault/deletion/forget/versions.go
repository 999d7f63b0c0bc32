package forget

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
)

// AskedVersion is an open request for the original, or a replacement, of a named snapshot.
type AskedVersion struct {
	Named, Other string // IDs
	Request      ident.CID
}

// AskedVersions returns the versions that would go beside the named snapshots, although they are not named.
// It returns none for a policy, which keeps all versions or none, nor those that this machine cannot open.
func (pl *Planner) AskedVersions(ctx context.Context, c Choice) (out []AskedVersion, err error) {
	if len(c.Groups) > 0 || len(c.Leave) == 0 {
		return nil, nil
	}
	named := map[string]string{} // by original
	for _, snap := range c.Leave {
		named[snap.Original()] = snap.ID()
	}
	for _, lane := range pl.DeviceLanes() {
		for _, l := range pl.History.Lanes[lane] {
			if !c.open[l.CID].Defined() || !c.beyond[l.CID] {
				continue
			}
			other, err := pl.catalog.Open(ctx, l)
			if err != nil {
				return out, fmt.Errorf("open snapshot %.8s: %w", l.CID.Hex(), err)
			}
			if id, ok := named[other.Original()]; ok {
				out = append(out, AskedVersion{id, other.ID(), c.open[l.CID]})
			}
		}
	}
	return out, nil
}
