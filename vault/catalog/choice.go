package catalog

import "context"

// Choice is a list of snapshots in any part of which the latest can be found without listing again.
type Choice struct {
	All    []Snapshot // as Snapshots returns them
	Closed []Snapshot // those of the same devices that cannot be opened, whether they are in All or not
	// Latest applies the rule of Resolve to some of All.
	Latest func(among []Snapshot) (Snapshot, error)
}

// Choice lists the snapshots that match, marked by an Examiner.
func (cat *Catalog) Choice(ctx context.Context, f Filter) (Choice, error) {
	all, closed, err := cat.list(ctx, f)
	cat.Examiner().Mark(ctx, all)
	foreign := cat.foreignAmong(all)
	return Choice{all, closed, func(among []Snapshot) (Snapshot, error) { return cat.trustedLatest(among, closed, f, foreign) }}, err
}
