package drain

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/node/book"
)

// Forecast says what a partial drain would achieve. Sizes are in bytes.
type Forecast struct {
	Used    int64 `json:"used"`    // without the trash
	DownTo  int64 `json:"down_to"` // the size to reach
	Needed  int64 `json:"needed"`  // to get there
	Going   int64 `json:"going"`   // that have moved already, and whose space returns
	Movable int64 `json:"movable"` // that would move, and whose space would return
	Sampled bool  `json:"sampled"` // the sizes are estimates

	Takers    []string   `json:"takers"`    // operators whose nodes would take shards
	Outdated  []string   `json:"outdated"`  // members that are not upgraded
	Obstacles []Obstacle `json:"obstacles"` // to the rest, the largest first

	// When the first and the last of the space would be back, if the shards moved at once.
	FreedFrom time.Time `json:"freed_from,omitzero"`
	FreedBy   time.Time `json:"freed_by,omitzero"` // when all of the moved shards' space is free
}

// Obstacle is one reason for which space stays in use.
type Obstacle struct {
	Kind   ObstacleKind `json:"kind"`   // of the obstacle
	Bytes  int64        `json:"bytes"`  // that stay for this reason
	Vaults []string     `json:"vaults"` // the IDs of those concerned
}

// ObstacleKind names such a reason.
type ObstacleKind string

// The reasons.
const (
	NoTaker          ObstacleKind = "no_taker"          // no node has room and may hold the shards, or their segments are not whole
	Unanswered       ObstacleKind = "unanswered"        // too few members answer
	OutdatedMembers  ObstacleKind = "outdated_members"  // too few members are upgraded
	UnapprovedMember ObstacleKind = "unapproved_member" // the owner's key alone has seated a member
	NotChosen        ObstacleKind = "not_chosen"        // bucket shards that have moved without this node's offer
)

// sampleSize is how many shards a forecast examines.
const sampleSize = 512

// Forecast works out what a drain down to a size would do. It changes nothing.
func (g *Giver) Forecast(ctx context.Context, size int64) (Forecast, error) {
	u, err := g.usage(ctx)
	if err != nil {
		return Forecast{}, err
	}
	kept, err := g.kept(ctx)
	if err != nil {
		return Forecast{}, err
	}
	f := Forecast{Used: kept, DownTo: size, Takers: []string{}, Outdated: []string{}, Obstacles: []Obstacle{}}
	if f.Needed = max(f.Used-size, 0); f.Needed == 0 {
		return f, nil
	}
	var shards []*shard
	if shards, f.Sampled, err = g.sample(ctx); err != nil {
		return f, err
	}
	plan := g.examine(ctx, shards, 0)
	var trash []time.Duration
	for _, s := range shards {
		switch moves := plan.move(s); {
		case s.obstacle != "":
			f.addObstacle(s.obstacle, s)
		case s.state == elsewhere:
			f.Going, trash = f.Going+s.size, append(trash, s.trash)
		case moves:
			f.Movable, trash = f.Movable+s.size, append(trash, s.trash)
		default:
			f.addObstacle(NoTaker, s)
		}
	}
	f.Movable = min(f.Movable, max(f.Needed-f.Going, 0))
	f.addNames(plan)
	slices.SortStableFunc(f.Obstacles, func(a, b Obstacle) int { return cmp.Compare(b.Bytes, a.Bytes) })
	if len(trash) > 0 {
		trashed := g.Now().UTC().Add(g.MovedAfter)
		f.FreedFrom, f.FreedBy = trashed.Add(slices.Min(trash)), trashed.Add(slices.Max(trash)+g.erasingTime(f.Going+f.Movable, u))
	}
	return f, nil
}

func (f *Forecast) addObstacle(kind ObstacleKind, s *shard) {
	i := slices.IndexFunc(f.Obstacles, func(o Obstacle) bool { return o.Kind == kind })
	if i < 0 {
		i, f.Obstacles = len(f.Obstacles), append(f.Obstacles, Obstacle{Kind: kind})
	}
	o, vault := &f.Obstacles[i], s.key.Vault.String()
	o.Bytes += s.size
	if !slices.Contains(o.Vaults, vault) {
		o.Vaults = append(o.Vaults, vault)
	}
}

func (f *Forecast) addNames(plan *movePlan) {
	for _, v := range plan.vaults {
		f.Outdated = append(f.Outdated, v.outdated...)
	}
	slices.Sort(f.Outdated)
	f.Outdated, f.Takers = slices.Compact(f.Outdated), append(f.Takers, plan.takers...)
	slices.Sort(f.Takers)
}

// sample returns all shards, or else those at even distances in the node's bytes.
func (g *Giver) sample(ctx context.Context) (shards []*shard, sampled bool, err error) {
	var count, total int64
	if err := g.eachShard(ctx, func(e book.Entry) { count, total = count+1, total+e.Size }); err != nil {
		return nil, false, err
	}
	step, passed := int64(1), int64(0)
	if sampled = count > sampleSize; sampled {
		step = total/sampleSize + 1
	}
	err = g.eachShard(ctx, func(e book.Entry) {
		before := passed / step
		if passed += e.Size; passed/step > before {
			shards = append(shards, &shard{key: e.Key, size: (passed/step - before) * step})
		}
	})
	return shards, sampled, err
}
